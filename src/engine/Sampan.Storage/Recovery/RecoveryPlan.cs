using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;

namespace Sampan.Storage.Recovery;

/// <summary>
/// The changes that recover a store whose groups lost their majority (docs/internals/identity.md). The plan is created
/// from the data of the store, shown to the operator, and executed by <see cref="WriteTo"/>.
/// </summary>
/// <remarks>
/// <para>
/// What is written: a record with the store's new recovery generation, the highest known one plus one; records that
/// remove the recorded incarnations of other stores; and for each group one entry at the end of its log, in a term
/// above all known ones. This entry is a configuration whose only member is the replica on this store. The hard state
/// next to it contains the replica's vote for itself in that term, and a commit index that includes the entry: it is
/// committed by a quorum of this one replica, together with everything before it. Entries that may have been
/// acknowledged are kept, because this store cannot know that they were not. With several survivors, only the groups
/// that continue from this store get an entry, and it lists the replicas that stay (<see cref="Succession"/>).
/// </para>
/// <para>
/// Durability: one atomic batch, if everything fits into it. Otherwise, the generation is written first, and an
/// interrupted recovery can be repeated: completed groups are not changed again.
/// </para>
/// </remarks>
internal sealed class RecoveryPlan
{
    private readonly IReadOnlyList<StoreRecord> _records;

    internal RecoveryPlan(
        StoreIdentity identity,
        ulong generation,
        IReadOnlyList<RecoveryOfGroup> groups,
        IReadOnlyList<string> refusals,
        IReadOnlyList<StoreRecord> records)
    {
        Identity = identity;
        Generation = generation;
        Groups = groups;
        Refusals = refusals;
        _records = records;
    }

    /// <summary>The store.</summary>
    public StoreIdentity Identity { get; }

    /// <summary>
    /// The recovery generation of the store after the recovery; the current one if nothing needs to be done.
    /// </summary>
    public ulong Generation { get; }

    /// <summary>The groups with a replica on this store, by ascending ID.</summary>
    public IReadOnlyList<RecoveryOfGroup> Groups { get; }

    /// <summary>Why the recovery is refused, as sentences without a final period; empty if it is not refused.</summary>
    public IReadOnlyList<string> Refusals { get; }

    /// <summary>The stores whose descriptions were given, in ascending order; none if this store is alone.</summary>
    public IReadOnlyList<StoreId> Survivors { get; init; } = [];

    /// <summary>Whether there is something to write, and nothing prevents it.</summary>
    public bool IsNeeded => Refusals.Count == 0
        && (_records.Count > 0 || Groups.Any(group => group.Outcome == RecoveryOutcome.Recovered));

    /// <summary>Creates a plan from the data of a store.</summary>
    /// <param name="identity">The store.</param>
    /// <param name="groups">The groups in its log.</param>
    /// <param name="records">The store-wide records in its log.</param>
    /// <param name="hasState">Whether the state machine of a group can be restored up to the start of its log.</param>
    /// <param name="wanted">The groups to recover; null for all groups with a replica on this store.</param>
    public static RecoveryPlan Make(
        StoreIdentity identity,
        IReadOnlyList<RecoveredGroup> groups,
        IReadOnlyList<StoreRecord> records,
        Predicate<RecoveredGroup> hasState,
        IReadOnlySet<GroupId>? wanted) =>
        new RecoveryPlanner(identity, hasState, wanted).Make(groups, records);

    /// <summary>
    /// Writes the changes to the log of the stopped store and returns when they are durable. The log must not have
    /// changed since the plan was created. Exceptions come from the log. After one, the log contains the old state or
    /// the new one or, if several batches are needed, a part of the changes, which a second recovery completes.
    /// </summary>
    public void WriteTo(ILogStorage log) => WriteTo(log, getTimeTicks: _ => null, trySnapshot: (_, _) => false);

    /// <summary>The same, but a group can continue with a term of the clock, or with a new snapshot.</summary>
    internal void WriteTo(
        ILogStorage log, Func<GroupId, long?> getTimeTicks, Func<RecoveredGroup, SnapshotMeta, bool> trySnapshot)
    {
        Invariant.Holds(IsNeeded);
        var tasks = new List<PersistTask>();
        var records = new List<StoreRecord>();
        var bytes = 0L;
        foreach (var record in _records)
        {
            Reserve(log.Cost(record));
            records.Add(record);
        }

        foreach (var group in Groups.Where(group => group.Outcome == RecoveryOutcome.Recovered))
        {
            var task = TaskOf(group, getTimeTicks(group.Found.Group), trySnapshot);
            Reserve(log.Cost(task));
            tasks.Add(task);
        }

        Flush();
        log.MarkIdle();

        void Reserve(long costBytes)
        {
            if (bytes + costBytes > log.BatchBytesMax)
            {
                Flush();
            }

            bytes += costBytes;
        }

        void Flush()
        {
            log.Append(CollectionsMarshal.AsSpan(tasks), CollectionsMarshal.AsSpan(records));
            tasks.Clear();
            records.Clear();
            bytes = 0;
        }
    }

    private PersistTask TaskOf(
        RecoveryOfGroup group, long? timeTicks, Func<RecoveredGroup, SnapshotMeta, bool> trySnapshot)
    {
        var found = group.Found;
        var configuration = group.Succession?.ConfigurationOf(Generation) ?? AloneOf(group);
        var term = checked(Math.Max(group.Term, group.Succession?.Term ?? 0) + 1);
        var index = found.LastIndex + 1;
        var meta = new SnapshotMeta(new(term, index), new ConfigurationEntry(index, configuration), found.TimeTicks);
        if (trySnapshot(found, meta))
        {
            return new(found.Group, number: 1) { HardState = new(term, found.Replica, index), Snapshot = meta };
        }

        term = timeTicks is { } now ? ClockNumbers.TermAbove(term, now) : term;
        var task = new PersistTask(found.Group, number: 1) { HardState = new HardState(term, found.Replica, index) };
        task.Entries.Add(new Entry(
            EntryKind.Configuration, term, index, found.TimeTicks, ConfigurationCodec.Encode(configuration)));
        return task;
    }

    private Configuration AloneOf(RecoveryOfGroup group)
    {
        var found = group.Found;
        var hasOwn = group.Configuration.Configuration.TryGetMember(found.Replica, out var own);
        Invariant.Holds(hasOwn && own.Store == Identity.Store);
        // A member with priority 0 would never be elected, and there is no other member.
        var member = own with
        {
            Incarnation = Identity.Incarnation,
            Priority = Math.Max(own.Priority, Member.DefaultPriority),
        };
        return new Configuration([found.Replica], [], [], [], autoLeave: false, [member], Generation)
        {
            HighestReplica = group.Configuration.Configuration.HighestReplica,
        };
    }
}
