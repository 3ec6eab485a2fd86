using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;
using Sampan.Storage.Log;
using Sampan.Storage.Snapshots;

namespace Sampan.Storage.Recovery;

/// <summary>
/// Recovers a stopped store whose groups lost their majority, so that it can continue alone or with other survivors
/// (docs/internals/engine.md). Only for operators who know that the other stores never return.
/// </summary>
/// <remarks>
/// The methods throw <see cref="StoreRefusedException"/> if the directory belongs to no store or to a running one, or
/// if its identity is not valid, <see cref="StorageDamagedException"/> for a log that a start would refuse, and
/// <see cref="FileSystemException"/> if the disk fails. One caller at a time.
/// </remarks>
internal sealed class MajorityRecovery
{
    // The log is opened only to write one small entry per group.
    private const int EntryBytesMax = 4096;

    private readonly IFileSystem _files;
    private readonly string _path;

    /// <summary>Creates a recovery of this data directory.</summary>
    public MajorityRecovery(IFileSystem files, string path)
    {
        _files = files;
        _path = path;
    }

    /// <summary>The groups to recover; null for all groups with a replica on this store.</summary>
    public IReadOnlySet<GroupId>? Groups { get; init; }

    /// <summary>
    /// Returns the index that the state machine of a group has durably applied; 0 if the state machine is restored from
    /// a snapshot and the log.
    /// </summary>
    public Func<GroupId, ulong> AppliedIndex { get; init; } = _ => 0;

    /// <summary>
    /// Returns the current time for a group whose terms are fencing tokens, otherwise null. The lost members may have
    /// had later terms than this store knows, so its terms continue at the time.
    /// </summary>
    public Func<GroupId, long?> TermTimeTicks { get; init; } = _ => null;

    /// <summary>Returns a change for a group whose state has the fencing tokens instead, otherwise null.</summary>
    public Func<GroupId, StateRewrite?> Rewrite { get; init; } = _ => null;

    /// <summary>Returns the new state of a group whose stored state is discarded, otherwise null.</summary>
    public Func<GroupId, Func<ISnapshotWriter>?> Replace { get; init; } = _ => null;

    /// <summary>The stores that continue together, with all their groups; null if this store is alone.</summary>
    public SurvivorGroups? Survivors { get; init; }

    /// <summary>Returns the plan of the recovery, without changing anything.</summary>
    public RecoveryPlan Look() => Read(PlanOf);

    /// <summary>
    /// Describes this store for the other survivors, without changing anything. It syncs the log, because the others
    /// rely on the description, and a killed process can have left the last entries in the page cache.
    /// </summary>
    public Survivor Describe() => Read((directory, groups, records) =>
    {
        new LogInspector(_files, directory.LogPath, directory.Identity.Incarnation).Sync();
        return PlannerOf(directory, groups).Describe(groups, records);
    });

    private T Read<T>(Func<StoreDirectory, IReadOnlyList<RecoveredGroup>, IReadOnlyList<StoreRecord>, T> read)
    {
        using var directory = StoreDirectory.OpenForReading(_files, _path);
        if (!directory.IsComplete)
        {
            throw new StoreRefusedException(
                StoreRefusal.NoStore,
                $"the data directory {_path} was never in use: its first start was not completed");
        }

        using var log = new LogInspector(_files, directory.LogPath, directory.Identity.Incarnation)
        {
            MustExist = true,
        }.Open();
        return read(directory, log.Groups, log.Records);
    }

    /// <summary>
    /// Executes the plan of <see cref="Look"/> and returns it when all changes are durable. Changes nothing if the plan
    /// refuses the recovery or nothing needs to be done. After a crash at any time, it can be called again.
    /// </summary>
    public RecoveryPlan Run()
    {
        var plan = Look();
        if (!plan.IsNeeded)
        {
            return plan;
        }

        using var directory = StoreDirectory.Open(_files, _path, plan.Identity);
        var options = new LogOptions
        {
            SegmentBytes = SegmentBytesOf(directory),
            EntryBytesMax = EntryBytesMax,
            Owner = directory.Identity.Incarnation,
            MustExist = true,
            PreallocatesFirst = false,
        };
        using var log = SegmentedLog.Open(_files, directory.LogPath, options, out var recovered);

        // The plan is created again from the durable state, because the directory was not locked for a moment.
        var durable = PlanOf(directory, recovered.Groups, recovered.Records);
        if (durable.IsNeeded)
        {
            var snapshots = new SnapshotStorage(_files, directory.SnapshotPath);
            durable.WriteTo(log, TermTimeTicks, (group, meta) => RewriteOf(group.Group) is { } rewrite
                && new RewrittenGroup(group, log, snapshots).TryWrite(rewrite, meta));
        }

        return durable;
    }

    private StateRewrite? RewriteOf(GroupId group) =>
        Replace(group) is { } replace ? (_, _) => replace() : Rewrite(group);

    private RecoveryPlan PlanOf(
        StoreDirectory directory, IReadOnlyList<RecoveredGroup> groups, IReadOnlyList<StoreRecord> records)
    {
        var planner = PlannerOf(directory, groups);
        var alone = planner.Make(groups, records);
        return Survivors is null
            ? alone
            : new SurvivorPlanner(Survivors, planner.Describe(groups, records)).Make(alone.Groups, records);
    }

    private RecoveryPlanner PlannerOf(StoreDirectory directory, IReadOnlyList<RecoveredGroup> groups)
    {
        var isSnapshotWanted = groups.Any(group => group.Base.Index > 0);
        var snapshots = isSnapshotWanted ? new SnapshotInspector(_files, directory.SnapshotPath).ReadAll() : [];
        return new RecoveryPlanner(
            directory.Identity,
            group => group.Base.Index <= AppliedIndex(group.Group) || HasUsable(group, snapshots)
                || Replace(group.Group) is not null,
            Groups);
    }

    // The same rule as at a start: the snapshot is intact, has a marker, and the log continues after it.
    private static bool HasUsable(RecoveredGroup group, IReadOnlyList<SnapshotReport> snapshots) =>
        group.Snapshots.Any(mark => mark.Last.Index >= group.Base.Index && mark.Last.Index <= group.LastIndex
            && snapshots.Any(found => found.Group == group.Group && found.IsComplete && found.Problem.Length == 0
                && found.Meta is { } meta && SnapshotGroup.IsSame(mark, meta)));

    // Uses the same segment size as the store.
    private int SegmentBytesOf(StoreDirectory directory)
    {
        var segments = new LogInspector(_files, directory.LogPath, directory.Identity.Incarnation).ReadSegments();
        return (int)segments.Last(segment => segment.IsOpened).LengthBytes;
    }
}
