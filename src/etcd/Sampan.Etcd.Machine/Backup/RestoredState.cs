using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Messages;
using Sampan.Etcd.Machine.Snapshots;
using Sampan.Etcd.Machine.Users;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Mvcc;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Lease;
using Sampan.Protocol.Mvcc;

namespace Sampan.Etcd.Machine.Backup;

/// <summary>
/// The state in a snapshot of Sampan or etcd, for the first snapshot of a new cluster. Equal files give equal states.
/// </summary>
internal sealed class RestoredState
{
    // A new group's first entry, which its first snapshot covers.
    private const ulong FirstIndex = 1;

    // That of the first change in a cluster.
    private const long FirstRevision = 2;

    // No cluster reaches it. So the revision can be raised without an overflow.
    private const long RevisionMax = long.MaxValue / 2;

    private const int CompactionStepVersions = 100_000;

    private readonly EtcdState _state;

    private RestoredState(EtcdState state) => _state = state;

    private RestoredState(IBackupSource source)
        : this(new EtcdState(observer: null))
    {
        var file = new BoltReader(source);
        _state.Auth = ReadUsers(file);
        foreach (var pair in file.Pairs(EtcdBuckets.Leases))
        {
            ReadLease(pair);
        }

        _state.Keys.BeginReplay();
        foreach (var pair in file.Pairs(EtcdBuckets.Keys))
        {
            ReadVersion(pair);
        }

        // If all versions up to the compaction were deleted, only its revision is left.
        var compacted = file.Pairs(EtcdBuckets.Meta).Select(CompactionOf).Append(MvccStore.NeverCompacted).Max();
        _state.Keys.RaiseTo(Math.Max(Revision, compacted));
        if (Revision > RevisionMax)
        {
            throw BoltReader.Damaged($"its revision is {Revision}");
        }

        Compact(compacted);
        using var view = _state.Keys.Freeze();
        foreach (var live in view.Pairs().TakeWhile(pair => !pair.IsHistory).Where(pair => pair.LiveLease != 0))
        {
            if (!_state.Leases.TryAttach(live.LiveLease, live.Key.ToArray()))
            {
                // As in etcd, the key stays.
                _state.Keys.Detach(live.Key);
            }
        }
    }

    /// <summary>The revision.</summary>
    public long Revision => _state.Keys.Revision;

    /// <summary>The number of keys.</summary>
    public long Keys => _state.Keys.KeyCount;

    /// <summary>The number of leases.</summary>
    public int Leases => _state.Leases.Count;

    /// <summary>The number of users.</summary>
    public int Users => _state.Auth.Users.Count;

    /// <summary>Whether requests need a user.</summary>
    public bool IsAuthEnabled => _state.Auth.IsEnabled;

    /// <summary>The approximate memory of the data.</summary>
    public long SizeBytes => _state.SizeBytes;

    /// <summary>
    /// Reads a file. Throws <see cref="StorageDamagedException"/> if it is damaged or has another format.
    /// </summary>
    public static RestoredState Read(IBackupSource source) => new(source);

    /// <summary>
    /// Rebuilds the state of a stopped member. Returns null if the data is not etcd's, because an embedded
    /// store can have its own group with the same ID.
    /// </summary>
    public static RestoredState? Replay(ISnapshotSource? snapshot, IEnumerable<Command> commands)
    {
        if (snapshot?.Files.Any(file => file.Name is EtcdSnapshotFormat.FileName) == false)
        {
            return null;
        }

        var machine = new EtcdMachine(new() { ClusterId = 0, MemberId = 0 }, observer: null, leases: null, users: null);
        if (snapshot is not null)
        {
            machine.Install(snapshot);
        }

        var context = new ApplyContext();
        foreach (var command in commands)
        {
            context.Begin(command.Position.Index, command.TimeTicks);
            context.Add(isResultWanted: false);
            machine.Apply(context, [command]);
        }

        // Each server publishes its URLs when it starts.
        var urls = machine.State.Members.Values.SelectMany(member => member.PeerURLs);
        var isEtcd = snapshot is not null || urls.Any(url => url.StartsWith("http", StringComparison.Ordinal));
        return isEtcd ? new RestoredState(machine.State) : null;
    }

    /// <summary>Freezes the state for a file in etcd's format.</summary>
    public EtcdBackup BeginBackup() => new(_state.Keys.Freeze(), _state.Leases.Copy(), _state.Auth);

    /// <summary>Raises the revision to this time, and compacts the history.</summary>
    public void RaiseRevisionTo(long timeTicks)
    {
        _state.ContinueAt(timeTicks);
        Compact(Revision);
    }

    /// <summary>Compacts the history, and lets the cluster's first command raise the revision to its time.</summary>
    public void RaiseRevisionAtStart()
    {
        Compact(Revision);
        _state.IsRestored = true;
    }

    /// <summary>Deletes the keys with this beginning, in a new revision if there are any.</summary>
    public void Delete(string prefix)
    {
        var transaction = _state.Begin();
        transaction.Delete(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)), deleted: null);
        _state.Commit(transaction);
    }

    /// <summary>
    /// Raises the revision and compacts all earlier ones. So clients that have seen later revisions than the snapshot
    /// contains learn that the history changed, instead of missing changes. At most 2^62 - 1.
    /// </summary>
    public void RaiseRevision(long by)
    {
        _state.Keys.RaiseTo(checked(Revision + by));
        Compact(Revision);
    }

    /// <summary>Whether there is a key with this beginning.</summary>
    public bool Contains(string prefix)
    {
        using var view = _state.Keys.Freeze();
        view.Count(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix)), view.Revision, out var count);
        return count > 0;
    }

    /// <summary>Returns the keys that contain a text and are valid UTF-8, in their order.</summary>
    public IReadOnlyList<string> FindKeys(string part)
    {
        var bytes = Encoding.UTF8.GetBytes(part);
        using var view = _state.Keys.Freeze();
        return
        [
            .. view.Pairs().TakeWhile(pair => !pair.IsHistory)
                .Where(pair => pair.Key.Span.IndexOf(bytes) >= 0 && Utf8.IsValid(pair.Key.Span))
                .Select(pair => Encoding.UTF8.GetString(pair.Key.Span)),
        ];
    }

    /// <summary>
    /// Writes a key as if the last change had written it too, so that the revision stays. Call it before
    /// <see cref="RaiseRevision"/>, which compacts the former value.
    /// </summary>
    public void Put(string key, string value)
    {
        var name = Encoding.UTF8.GetBytes(key);
        var revision = Math.Max(Revision, FirstRevision);
        var before = _state.Keys.TryGet(name, out var found) ? found.Value : default;
        var isValid = _state.Keys.Replay(new KeyVersion(
            name,
            Encoding.UTF8.GetBytes(value),
            before.Version > 0 ? before.CreateRevision : revision,
            revision,
            before.Version + 1,
            before.Lease));
        Invariant.Holds(isValid);
    }

    /// <summary>
    /// Adds the record of a further group that is restored, too. Otherwise the cluster would create the group again on
    /// members without it.
    /// </summary>
    public void AddGroup(GroupId group, Configuration voters) =>
        _state.Members[group.Value] = GroupRecord.Create(group, voters);

    /// <summary>Writes the state as the state machine does. Call it once, after the last change.</summary>
    public ISnapshotWriter BeginSnapshot() => new EtcdSnapshotWriter(_state);

    private void Compact(long revision)
    {
        if (revision > MvccStore.NeverCompacted)
        {
            _state.Keys.Compact(revision);
        }

        while (_state.Keys.RunCompactionStep(CompactionStepVersions))
        {
            // Each call does a part.
        }
    }

    private void ReadVersion(in BoltPair pair)
    {
        var key = pair.Key.Span;
        var isTombstone = key.Length == EtcdBuckets.RevisionBytes + 1 && key[^1] == 't';
        if (!isTombstone && key.Length != EtcdBuckets.RevisionBytes)
        {
            throw BoltReader.Damaged($"a revision has {key.Length} bytes");
        }

        var revision = BinaryPrimitives.ReadInt64BigEndian(key);
        if (pair.Value.IsEmpty && revision >= Revision)
        {
            // etcd 3.6 raises the revision in this way.
            _state.Keys.RaiseTo(revision);
            return;
        }

        var read = Parse(KeyValue.Parser, pair.Value, $"the change of revision {revision}");

        var version = isTombstone
            ? new KeyVersion(read.Key.Memory, default, 0, revision, 0, 0)
            : new KeyVersion(
                read.Key.Memory,
                read.Value.Memory,
                read.CreateRevision,
                revision,
                read.Version,
                read.Lease);
        if (version.IsTombstone != isTombstone || !_state.Keys.Replay(version))
        {
            throw BoltReader.Damaged($"the change of revision {revision} is invalid");
        }
    }

    private void ReadLease(in BoltPair pair)
    {
        var lease = Parse(Lease.Parser, pair.Value, "a lease");
        if (lease.ID == 0 || lease.TTL is < 1 or > LeaseRecord.TtlMax
            || !_state.Leases.TryAdd(new LeaseRecord(lease.ID, lease.TTL, FirstIndex)))
        {
            throw BoltReader.Damaged($"the lease {lease.ID:x} with {lease.TTL} s is invalid");
        }
    }

    private static AuthState ReadUsers(BoltReader file)
    {
        var (isEnabled, revision) = (false, AuthState.Empty.Revision);
        foreach (var pair in file.Pairs(EtcdBuckets.Auth))
        {
            if (pair.Key.Span.SequenceEqual(EtcdBuckets.AuthEnabled))
            {
                isEnabled = pair.Value.Span is [1];
            }
            else if (pair.Key.Span.SequenceEqual(EtcdBuckets.AuthRevision) && pair.Value.Length == sizeof(ulong))
            {
                revision = Math.Max(revision, BinaryPrimitives.ReadUInt64BigEndian(pair.Value.Span));
            }
        }

        AuthRole[] roles = [.. file.Pairs(EtcdBuckets.Roles)
            .Select(pair => RoleOf(Parse(Role.Parser, pair.Value, "a role")))
            .OrderBy(role => role.Name, StringComparer.Ordinal)];
        User[] users = [.. file.Pairs(EtcdBuckets.Users)
            .Select(pair => Parse(User.Parser, pair.Value, "a user"))
            .OrderBy(user => user.Name.ToStringUtf8(), StringComparer.Ordinal)];
        return AuthSnapshot.IsAscending(roles.Select(role => role.Name))
            && AuthSnapshot.IsAscending(users.Select(user => user.Name.ToStringUtf8()))
            ? AuthState.Restore(
                isEnabled,
                revision,
                tokenKey: default,
                AuthSnapshot.UsersOf(users.Select(user => (user, revision)), roles),
                roles)
            : throw BoltReader.Damaged("two users or roles have the same name");
    }

    // Sorts the permissions, which etcd sorts only by key.
    private static AuthRole RoleOf(Role role) => role.KeyPermission.Aggregate(
        new AuthRole(role.Name.ToStringUtf8(), []), (sorted, permission) => sorted.With(permission));

    private static long CompactionOf(BoltPair pair) =>
        (pair.Key.Span.SequenceEqual(EtcdBuckets.ScheduledCompaction)
            || pair.Key.Span.SequenceEqual(EtcdBuckets.FinishedCompaction))
        && pair.Value.Length >= EtcdBuckets.RevisionBytes
            ? BinaryPrimitives.ReadInt64BigEndian(pair.Value.Span)
            : MvccStore.NeverCompacted;

    private static T Parse<T>(MessageParser<T> parser, ReadOnlyMemory<byte> bytes, string what)
        where T : IMessage<T>, new() => RequestParsers.TryParse(parser, bytes.Span, out var message)
            ? message
            : throw BoltReader.Damaged($"{what} cannot be read");
}
