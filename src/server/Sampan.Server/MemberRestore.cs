using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Backups;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Backup;
using Sampan.Health;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Queue.Backups;
using Sampan.Regions.Backups;
using Sampan.Server.Alarms;
using Sampan.Server.Discovery;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Parts;
using Sampan.Storage.Backups;
using Sampan.Storage.Identity;
using Sampan.Storage.Recovery;
using Sampan.Store;

namespace Sampan.Server;

/// <summary>
/// Creates the data directory of a member of a new cluster that begins with a snapshot. Each initial member must be
/// restored from the same file, with the same raised revision: otherwise their IDs differ, and they refuse each other.
/// </summary>
internal sealed class MemberRestore
{
    /// <summary>
    /// The key that tells programs of a restore: the records of sagas can be older than what services have done since
    /// the backup. Data without sagas stays as it is.
    /// </summary>
    public const string RestoredKey = $"{StoreRegistry.Root}/restored";

    /// <summary>The alarm that stays after a restore, until an administrator has checked the readers.</summary>
    public const string ReadersAlarm = "secrets.readers";

    /// <summary>The key of that alarm.</summary>
    public const string ReadersKey = $"{StoreRegistry.Root}/alarms/{ReadersAlarm}/default";

    /// <summary>Instead of a number by which the revision is raised: it continues at the time of the start.</summary>
    public const long ToClock = -1;

    private readonly StoreEnvironment _machine;

    /// <summary>Creates it for the member that the settings describe.</summary>
    public MemberRestore(IFileSystem files, InitialMember member)
        : this(new StoreEnvironment { Files = files }, member)
    {
    }

    internal MemberRestore(StoreEnvironment machine, InitialMember member)
    {
        _machine = machine;
        Member = member;
    }

    /// <summary>The member.</summary>
    public InitialMember Member { get; }

    /// <summary>
    /// Whether a member of the saved cluster must list the same members as the backup. Otherwise it gets a note.
    /// </summary>
    public bool RequiresSavedMembers { get; init; }

    /// <summary>The number of offsets that each partition skips after its saved end; null if it jumps.</summary>
    public long? SkippedOffsets { get; init; }

    /// <summary>After a restore, sentences that say what the new cluster lacks, and what is left to do.</summary>
    public IReadOnlyList<string> Notes { get; private set; } = [];

    /// <summary>Lets a recovered member start with any name and address, because it has no peers anymore.</summary>
    public static void ForgetMembers(IFileSystem files, string dataPath, ulong[] kept) => KnownMembers.MaybeWrite(
        files, dataPath, Array.FindAll(KnownMembers.Read(files, dataPath), one => kept.Contains(one.Id)));

    /// <summary>Returns etcd's state after a recovery, with a raised revision and paused sagas.</summary>
    public static ISnapshotWriter Recover(RestoredState state, DateTimeOffset now)
    {
        EndHold(state);
        MaybeMarkReaders(state, "A recovery may have lost the latest changes to the readers of secrets.");
        state.RaiseRevisionTo(now.UtcTicks);
        MarkSagas(state, state.Revision.ToString(CultureInfo.InvariantCulture));
        return state.BeginSnapshot();
    }

    /// <summary>
    /// Refuses a directory that is not empty, with a <see cref="StoreRefusedException"/>. Changes nothing.
    /// </summary>
    public void Check() => FirstState.RequireEmpty(_machine.Files, PathOf(Member));

    /// <summary>Writes the directory. Returns the identity of the store.</summary>
    /// <param name="state">The state.</param>
    /// <param name="hash">The SHA-256 hash of the snapshot file.</param>
    /// <param name="raisedBy">By how much the revision is raised; 0: not at all; or <see cref="ToClock"/>.</param>
    /// <param name="groups">Backups of further groups, at most one of each.</param>
    public StoreIdentity Run(
        RestoredState state, ReadOnlySpan<byte> hash, long raisedBy, IReadOnlyCollection<BackupFile>? groups = null) =>
        Run(state, hash, raisedBy, groups ?? [], backup: null);

    /// <summary>Writes the directory from a file of <c>sampan backup</c>, and also returns that file's time.</summary>
    public (StoreIdentity Identity, DateTimeOffset Time) Run(string path, long raisedBy)
    {
        using var backup = new BackupArchive(_machine.Files, path);
        var state = BackupContents.ReadEtcd(backup) ?? throw new SampanException(
            $"{path} is a backup of embedded stores. Restore it with `sampan group restore`");
        return (Run(state, backup.Hash, raisedBy, [], backup), backup.Time);
    }

    private StoreIdentity Run(
        RestoredState state,
        ReadOnlySpan<byte> hash,
        long raisedBy,
        IReadOnlyCollection<BackupFile> groups,
        BackupArchive? backup)
    {
        if (groups.Any(group => group.Group == EtcdGroup.Id))
        {
            throw new SampanException($"group {EtcdGroup.Id} has etcd's data, so no other backup can replace it");
        }

        var messages = backup is null ? null : new SavedMessages(backup);
        var contents = messages?.Describe()
            ?? RestoreNotes.OfSnapshot(state);
        string[] offsets = messages?.Topics.Length > 0 ? [RestoreNotes.OfOffsets(SkippedOffsets)] : [];
        Notes = [.. contents, .. offsets, .. RestoreNotes.Of(state, raisedBy), .. CompareMembers(backup)];
        var mark = Mark(state, messages);
        var origin = string.Create(
            CultureInfo.InvariantCulture, $"{Convert.ToHexStringLower(hash)} {raisedBy}{mark}{Describe(groups)}\n");
        var members = Member.WithOrigin(origin);
        var cluster = ClusterMember.ClusterIdOf(members.Members);

        // All members write the same value. It depends on the file, so no record in the file can contain it.
        MarkSagas(state, $"{cluster:x}");
        if (raisedBy == ToClock)
        {
            BackupChecks.Reset(state);
            EndHold(state);
            state.RaiseRevisionAtStart();
        }
        else if (raisedBy > 0)
        {
            state.RaiseRevision(raisedBy);
        }

        var raise = (ulong)Math.Max(raisedBy, StoreRestore.DefaultRaise);
        var restored = backup is null || messages is null ? [] : Plan(backup, messages, members, raise);
        var path = PathOf(Member);
        DataParents.Create(_machine.Files, path);
        var first = new FirstState(_machine.Files, path)
        {
            Identity = new StoreIdentity
            {
                ClusterId = cluster,
                Store = new StoreId(members.Self.Id),
                Incarnation = new Incarnation(_machine.NextRandom(), _machine.NextRandom()),
            },
            Origin = Encoding.ASCII.GetBytes(origin),
        };
        var voters = StoreHost.VotersOn(members.Members.Select(member => member.Id));
        var founded = restored.Select(one => one.Group).Where(group => RegionNumber.Of(group) <= RegionNumber.First);
        foreach (var group in groups.Select(one => one.Group).Concat(founded))
        {
            state.AddGroup(group, voters);
        }

        using var writer = state.BeginSnapshot();
        first.Write(
        [
            new FirstGroup { Group = EtcdGroup.Id, Members = voters, State = writer },
            .. groups.Select(group => StoreRestore.Continue(group, voters, raise, _machine.Time)),
            .. restored.Where(group => IsOwn(group.Members)),
        ]);
        return first.Identity;

        bool IsOwn(Configuration group) => group.IsVoter(new ReplicaId(members.Self.Id));
    }

    // After members were added or removed, their settings have different lists, which would create several clusters.
    private string[] CompareMembers(BackupArchive? backup)
    {
        var saved = Encoding.UTF8.GetString(backup?.Read(ArchiveRecordKind.Members) ?? []);
        var members = saved.Split(',').ToHashSet(StringComparer.Ordinal);
        if (!members.Contains($"{Member.Self}") || members.SetEquals(Member.Members.Select(one => $"{one}")))
        {
            return [];
        }

        var difference = $"initial-cluster is {string.Join(',', Member.Members)}, but the saved cluster had {saved}.";
        return RequiresSavedMembers
            ? throw new SampanException(
                $"{difference} Put that list into the settings of all members. To restore other members on purpose, "
                + "also pass their list with --initial-cluster")
            : [$"{difference} Unless all members have the same list, they form several clusters."];
    }

    // Members that begin with different data, or that skip different offsets, must get different IDs.
    private string Mark(RestoredState state, SavedMessages? messages) =>
        (HasSagas(state) ? " marked" : string.Empty)
        + (FindOtherRestoredKeys(state).Length > 0 ? " roots" : string.Empty)
        + (DeadLetterChecks.MaybeMarkLost(state, messages) ? " lost" : string.Empty)
        + (MaybeMarkReaders(state, "A restore has brought back the readers of secrets from the time of the backup.")
            ? " readers"
            : string.Empty)
        + (messages?.Partitions.Count > 0 ? " messages" : string.Empty)
        + (messages?.Topics.Length > 0 ? FormattableString.Invariant($" offsets lives {SkippedOffsets}") : null);

    private static bool MaybeMarkReaders(RestoredState state, string cause)
    {
        var hasReaders = state.FindKeys("/readers/")
            .Any(key => key.Split('/') is ["", .., "kms", "readers", _] or ["", .., "config", _, "readers", _]);
        if (hasReaders)
        {
            state.Put(
                ReadersKey,
                $"{cause} Check `sampan kms readers` and `sampan config readers list`, and remove all readers that you "
                + $"had removed since, with one command for each list. Then run `sampan alarms end {ReadersAlarm}`.");
        }

        return hasReaders;
    }

    // The new cluster has no previous version to which it could return.
    private static void EndHold(RestoredState state) => state.Delete(FeatureTable.HoldKey);

    private static bool HasSagas(RestoredState state) => state.Contains($"{StoreRegistry.Root}/sagas/");

    private static void MarkSagas(RestoredState state, string value)
    {
        var others = FindOtherRestoredKeys(state);
        foreach (var key in HasSagas(state) ? [RestoredKey, .. others] : others)
        {
            state.Put(key, value);
        }
    }

    // Applications can set another root than the default. The keys of their sagas tell which.
    private static string[] FindOtherRestoredKeys(RestoredState state) =>
    [
        .. state.FindKeys("/sagas/").Select(FindRootOfSagas).OfType<string>()
            .Select(root => $"{root}/restored").Except([RestoredKey], StringComparer.Ordinal),
    ];

    private static string? FindRootOfSagas(string key) => key.Split('/') switch
    {
        ["", _, .., "sagas", _, "open", _] parts => string.Join('/', parts[..^4]),
        ["", _, .., "sagas", _, "moved"] parts => string.Join('/', parts[..^3]),
        _ => null,
    };

    private List<FirstGroup> Plan(BackupArchive backup, SavedMessages messages, InitialMember members, ulong raise)
    {
        var layout = new RestoredGroups(backup, members.Members.Select(member => member.Id), raise);
        var plan = new RestorePlan(backup, layout)
        {
            Messages = messages,
            SkippedOffsets = SkippedOffsets,
            Target = (_machine.Files, PathOf(Member)),
        };
        var none = new Dictionary<string, string>(StringComparer.Ordinal);
        var defaults = ServerOptions.From(Settings.Gather(none, none, filePath: null));
        var member = new ServerMember(new MemberCore(defaults, _machine, new(), NullLoggerFactory.Instance), []);
        foreach (var part in member.Parts.Reverse())
        {
            part.Restore(plan);
        }

        return plan.Groups;
    }

    private static string Describe(IReadOnlyCollection<BackupFile> groups) => groups.Count == 0
        ? string.Empty
        : " " + Convert.ToHexStringLower(SHA256.HashData(
            [.. groups.OrderBy(group => group.Group).SelectMany(group => group.Manifest.ToArray())]));

    private static string PathOf(InitialMember member) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(member.DataPath));
}
