using System.Buffers.Binary;
using Google.Protobuf;
using Sampan.Etcd.Machine.Leases;
using Sampan.Etcd.Machine.Users;
using Sampan.Mvcc;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Lease;

namespace Sampan.Etcd.Machine.Backup;

/// <summary>
/// The whole state at one revision, as a file of etcd: etcd's tools can read it, and a member of etcd can start with
/// it. The key that signs tokens is not part of it, because who can read a backup must not be able to log in. Any
/// thread can use it, but only one at a time. Dispose it when it is no longer in use.
/// </summary>
internal sealed class EtcdBackup : IDisposable
{
    private const int PartBytes = 64 * 1024;

    // Sorting this many versions takes some 30 MB.
    private const int SortedMax = 250_000;

    private readonly MvccView _view;
    private readonly LeaseRecord[] _leases;
    private readonly AuthState _users;
    private BoltLayout _layout;

    internal EtcdBackup(MvccView view, LeaseRecord[] leases, AuthState users)
    {
        _view = view;
        _leases = leases;
        _users = users;

        // The order of the encoded IDs.
        Array.Sort(_leases, static (x, y) => ((ulong)x.Id).CompareTo((ulong)y.Id));
    }

    /// <summary>The revision.</summary>
    public long Revision => _view.Revision;

    /// <summary>Computes the size of the file, which takes about as long as <see cref="Write"/>.</summary>
    public long Measure()
    {
        var writer = new BoltWriter();
        foreach (var _ in Fill(writer))
        {
            writer.Clear();
        }

        _layout = writer.End();
        return _layout.SizeBytes;
    }

    /// <summary>
    /// Returns the file after <see cref="Measure"/>, in parts that are each valid until the next one. It needs little
    /// memory, however large the file is.
    /// </summary>
    public IEnumerable<ReadOnlyMemory<byte>> Write()
    {
        var writer = new BoltWriter(_layout);
        foreach (var _ in Fill(writer))
        {
            yield return writer.Written;
            writer.Clear();
        }

        writer.End();
        yield return writer.Written;
    }

    /// <inheritdoc/>
    public void Dispose() => _view.Dispose();

    // Returns when the writer has enough bytes for a part. The buckets are in the order of their names.
    private IEnumerable<bool> Fill(BoltWriter writer)
    {
        AddUsers(writer);
        var (revision, order) = (0L, 0L);
        foreach (var version in _view.Versions(SortedMax))
        {
            order = version.ModRevision == revision ? order + 1 : 0;
            revision = version.ModRevision;
            Add(writer, version, order);
            if (writer.Written.Length >= PartBytes)
            {
                yield return true;
            }
        }

        writer.EndBucket(EtcdBuckets.Keys);
        foreach (var lease in _leases)
        {
            Add(writer, lease);
            if (writer.Written.Length >= PartBytes)
            {
                yield return true;
            }
        }

        writer.EndBucket(EtcdBuckets.Leases);
        AddCompaction(writer);
    }

    private static void Add(BoltWriter writer, in KeyVersion version, long order)
    {
        Span<byte> key = stackalloc byte[EtcdBuckets.RevisionBytes + 1];
        var keyBytes = EtcdBuckets.WriteRevision(key, version.ModRevision, order, version.IsTombstone);
        writer.Add(key[..keyBytes], EtcdBuckets.Encode(version));
    }

    private static void Add(BoltWriter writer, LeaseRecord lease)
    {
        Span<byte> key = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(key, lease.Id);
        writer.Add(key, new Lease { ID = lease.Id, TTL = lease.Ttl }.ToByteArray());
    }

    private void AddUsers(BoltWriter writer)
    {
        Span<byte> revision = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(revision, _users.Revision);
        writer.Add(EtcdBuckets.AuthEnabled, [_users.IsEnabled ? (byte)1 : (byte)0]);
        writer.Add(EtcdBuckets.AuthRevision, revision);
        writer.EndBucket(EtcdBuckets.Auth);
        AddNamed(writer, _users.Roles.Values.Select(role => (role.Name, (IMessage)new Role
        {
            Name = ByteString.CopyFromUtf8(role.Name),
            KeyPermission = { role.Permissions },
        })));
        writer.EndBucket(EtcdBuckets.Roles);
        AddNamed(writer, _users.Users.Values.Select(user => (user.Name, (IMessage)new User
        {
            Name = ByteString.CopyFromUtf8(user.Name),
            Password = ByteString.CopyFrom(user.PasswordHash.Span),
            Roles = { user.Roles },
            Options = new UserAddOptions { NoPassword = user.PasswordHash.IsEmpty },
        })));
        writer.EndBucket(EtcdBuckets.Users);
    }

    // The state machine sorts names by UTF-16, which differs from the order of their bytes.
    private static void AddNamed(BoltWriter writer, IEnumerable<(string Name, IMessage Message)> messages)
    {
        foreach (var (name, message) in messages
            .Select(named => (Name: ByteString.CopyFromUtf8(named.Name), named.Message))
            .OrderBy(named => named.Name, Comparer<ByteString>.Create(
                static (x, y) => x.Span.SequenceCompareTo(y.Span))))
        {
            writer.Add(name.Span, message.ToByteArray());
        }
    }

    private void AddCompaction(BoltWriter writer)
    {
        if (_view.CompactRevision > MvccStore.NeverCompacted)
        {
            Span<byte> revision = stackalloc byte[EtcdBuckets.RevisionBytes + 1];
            var revisionBytes = EtcdBuckets.WriteRevision(revision, _view.CompactRevision, 0, isTombstone: false);
            writer.Add(EtcdBuckets.FinishedCompaction, revision[..revisionBytes]);
            writer.Add(EtcdBuckets.ScheduledCompaction, revision[..revisionBytes]);
        }

        writer.EndBucket(EtcdBuckets.Meta);
    }
}
