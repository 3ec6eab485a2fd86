using Sampan.Model;
using Sampan.Raft;

namespace Sampan.MultiRaft;

/// <summary>
/// Settings of a store. All limits are hard: what exceeds one is refused with an error code, or dropped as described.
/// </summary>
public sealed record StoreOptions
{
    private static readonly TimeSpan _heartbeatInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _electionRoundTrip = TimeSpan.FromMilliseconds(10);

    /// <summary>This store.</summary>
    public required StoreId Store { get; init; }

    /// <summary>The cluster it belongs to.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>ID of its data directory.</summary>
    public required Incarnation Incarnation { get; init; }

    /// <summary>
    /// Random bits for the ID of its process run. The store that is built from these options derives the ID from them,
    /// its random numbers and its clock, so it also differs if a program always sets the same value.
    /// </summary>
    public required BootId Boot { get; init; }

    /// <summary>
    /// Other stores from the settings. They may connect before a local configuration names them, and create the first
    /// replicas of a store that joins. A store that neither the settings nor a configuration name, and that cannot
    /// prove that it knows this store's incarnation, is refused.
    /// </summary>
    public IReadOnlyList<StoreId> Peers { get; init; } = [];

    /// <summary>T of all groups (see <see cref="Raft.ReplicaOptions.ElectionTimeout"/>).</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(1000);

    /// <summary>Heartbeats of all groups.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = _heartbeatInterval;

    /// <summary>
    /// How long a group is at rest before it hibernates: its replicas then need no timers and heartbeats of their own
    /// until the next request. <see cref="Timeout.InfiniteTimeSpan"/>: never.
    /// </summary>
    public TimeSpan HibernateAfter { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// Upper limit of one election round trip, including one sync. <see cref="ElectionTimeout"/> must be more than
    /// twenty times as long (see <see cref="ReplicaOptions.ElectionRoundTrip"/>).
    /// </summary>
    public TimeSpan ElectionRoundTrip { get; init; } = _electionRoundTrip;

    /// <summary>Whether linearizable reads may use leader leases.</summary>
    public bool LeaseReads { get; init; }

    /// <summary>Entry bytes of one append message; a larger entry goes alone.</summary>
    public int AppendBytesMax { get; init; } = 256 * 1024;

    /// <summary>Maximum number of unacknowledged appends to one follower.</summary>
    public int InflightMessagesMax { get; init; } = 256;

    /// <summary>How many entries a learner may lack when it is promoted.</summary>
    public ulong CatchUpEntriesMax { get; init; } = 1000;

    /// <summary>Bytes of a command at most.</summary>
    public int CommandBytesMax { get; init; } = 2 * 1024 * 1024;

    /// <summary>
    /// Maximum number of open requests. Beyond it, requests are refused as busy. One group can use eight ninths of it,
    /// so other groups always have some.
    /// </summary>
    public int RequestsMax { get; init; } = 16 * 1024;

    /// <summary>Bytes of their commands and queries, in the same way.</summary>
    public long RequestBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>Proposals of one group at this store that are not applied yet.</summary>
    public int PendingProposalsMax { get; init; } = 16 * 1024;

    /// <summary>
    /// Maximum bytes of one peer's messages that wait for a group worker. Further ones are dropped. Forwarded proposals
    /// are refused as busy below that limit, and small messages such as heartbeats and votes may exceed it by an
    /// eighth.
    /// </summary>
    public long PeerBytesMax { get; init; } = 32 * 1024 * 1024;

    /// <summary>Maximum bytes that wait for the log writer. Beyond it, groups persist nothing more.</summary>
    public long LogQueueBytesMax { get; init; } = 32 * 1024 * 1024;

    /// <summary>Entries of one group that wait for its state machine.</summary>
    public int ApplyEntriesMax { get; init; } = 4096;

    /// <summary>
    /// Maximum bytes of entries that wait for state machines, over all groups. Further entries wait in the log on disk.
    /// Each group may always have 64 KiB or one entry waiting.
    /// </summary>
    public long ApplyBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// Bytes of entries that are kept in memory, over all groups. Those that are not durable yet are always kept.
    /// </summary>
    public long EntryCacheBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>Bytes that the log reader reads at once.</summary>
    public int ReadBytesMax { get; init; } = 1024 * 1024;

    /// <summary>
    /// Entries between two snapshots of a group, at least, unless they are large (<see cref="SnapshotLogBytes"/>); 0:
    /// only on demand. See also <see cref="SnapshotGrowthPercent"/>.
    /// </summary>
    public ulong SnapshotEntries { get; init; } = 100_000;

    /// <summary>
    /// Bytes of entries after which the next snapshot is due, regardless of their number. With the entries behind the
    /// older snapshot, the log of a group has three times this size, or three times the size of its state if that is
    /// larger. For a member that is behind, the log also keeps entries of up to the size of the state.
    /// </summary>
    public long SnapshotLogBytes { get; init; } = 256 * 1024 * 1024;

    /// <summary>
    /// The minimum size of the entries since the newest snapshot before the next one is taken, in percent of that
    /// snapshot's size. With 100, snapshots write about as much as the log, regardless of the state's size. With 0, one
    /// is taken every <see cref="SnapshotEntries"/> entries, which makes the log and restarts shorter.
    /// </summary>
    public int SnapshotGrowthPercent { get; init; } = 100;

    /// <summary>
    /// Entries of this size need only reach the size of the snapshot, whatever <see cref="SnapshotGrowthPercent"/> and
    /// <see cref="SnapshotInterval"/> say. A start after a crash applies them again.
    /// </summary>
    internal long LongReplayBytes { get; init; } = long.MaxValue;

    /// <summary>The time of the log that must pass between two snapshots, because each one pauses its group.</summary>
    internal TimeSpan SnapshotInterval { get; init; }

    /// <summary>
    /// Entries that are kept before the older snapshot, so that a follower that lags a little needs no snapshot. They
    /// never reach back beyond the snapshot before that.
    /// </summary>
    public ulong CompactionMarginEntries { get; init; } = 5_000;

    /// <summary>
    /// Bytes of snapshots in transfer from one store to another, over all groups. It must be far below the queue limit
    /// of the transport (see its options). Otherwise snapshots would break its connections.
    /// </summary>
    public int SnapshotWindowBytes { get; init; } = 1024 * 1024;

    /// <summary>The bandwidth of all snapshots that this store sends, at least 65,536; 0: no limit.</summary>
    public long SnapshotBytesPerSecond { get; init; }

    /// <summary>
    /// Maximum number of simultaneous transfers from one store to another. They share the window; others wait.
    /// </summary>
    public int SnapshotSendsPerStoreMax { get; init; } = 2;

    /// <summary>Maximum number of simultaneous transfers from this store; others wait.</summary>
    public int SnapshotSendsMax { get; init; } = 8;

    /// <summary>
    /// Maximum number of simultaneous transfers to this store; others are refused and offered again later.
    /// </summary>
    public int SnapshotReceivesMax { get; init; } = 16;

    /// <summary>
    /// Time limit of a silent transfer, in election timeouts. The sender then aborts it and starts again if it is still
    /// needed; the receiver waits twice as long. Lost connections are noticed earlier, so the limit only covers
    /// unnoticed failures. A receiver that syncs a large snapshot sends nothing meanwhile. A membership change fails if
    /// a new voter makes no progress for twice this time.
    /// </summary>
    public int SnapshotStallElectionTimeouts { get; init; } = 30;

    /// <summary>
    /// Whether the store keeps its ID after it has lost its disk. A member of a server gets a new one.
    /// </summary>
    internal bool MayBeReadmitted { get; init; }

    /// <summary>
    /// The group whose configuration lists all stores of the cluster with their addresses; null if there is none. A
    /// store never returns to this group with another disk.
    /// </summary>
    internal GroupId? MemberList { get; init; }

    /// <summary>Whether this process run creates the <see cref="MemberList"/> with no other store.</summary>
    internal bool FoundsAlone { get; init; }

    /// <summary>
    /// Whether a store that has never had a peer gives up if another cluster has known a store at its address.
    /// </summary>
    internal bool YieldsToOtherClusters { get; init; }

    /// <summary>One transfer's share of the window.</summary>
    internal int SnapshotShareBytes => SnapshotWindowBytes / SnapshotSendsPerStoreMax;

    /// <summary>Throws <see cref="ArgumentException"/> naming the setting, its value and what is allowed.</summary>
    public void Validate()
    {
        Require(Store.Value > 0, nameof(Store), $"{Store}", "above 0");
        Require(Incarnation.IsBound, nameof(Incarnation), $"{Incarnation}", "not zero");
        RequireElectionTimeout();
        // Checks the rules of the core now, instead of when the first replica is created.
        OfReplica(new GroupId(1), new ReplicaId(1), TimeSpan.Zero).Validate();
        Require(
            HibernateAfter >= TimeSpan.Zero || HibernateAfter == Timeout.InfiniteTimeSpan,
            nameof(HibernateAfter),
            $"{HibernateAfter}",
            "at least 0, or infinite");
        Require(CommandBytesMax > 0, nameof(CommandBytesMax), $"{CommandBytesMax}", "above 0");
        Require(AppendBytesMax > 0, nameof(AppendBytesMax), $"{AppendBytesMax}", "above 0");
        Require(InflightMessagesMax > 0, nameof(InflightMessagesMax), $"{InflightMessagesMax}", "above 0");
        Require(RequestsMax > 0, nameof(RequestsMax), $"{RequestsMax}", "above 0");
        Require(
            RequestBytesMax >= CommandBytesMax,
            nameof(RequestBytesMax),
            $"{RequestBytesMax}",
            $"at least one command ({CommandBytesMax})");
        Require(PendingProposalsMax > 0, nameof(PendingProposalsMax), $"{PendingProposalsMax}", "above 0");
        Require(
            PeerBytesMax >= CommandBytesMax,
            nameof(PeerBytesMax),
            $"{PeerBytesMax}",
            $"at least one command ({CommandBytesMax})");
        Require(
            LogQueueBytesMax >= CommandBytesMax,
            nameof(LogQueueBytesMax),
            $"{LogQueueBytesMax}",
            $"at least one command ({CommandBytesMax})");
        Require(ApplyEntriesMax > 0, nameof(ApplyEntriesMax), $"{ApplyEntriesMax}", "above 0");
        Require(ApplyBytesMax > 0, nameof(ApplyBytesMax), $"{ApplyBytesMax}", "above 0");
        Require(EntryCacheBytesMax > 0, nameof(EntryCacheBytesMax), $"{EntryCacheBytesMax}", "above 0");
        Require(ReadBytesMax > 0, nameof(ReadBytesMax), $"{ReadBytesMax}", "above 0");
        Require(SnapshotLogBytes > 0, nameof(SnapshotLogBytes), $"{SnapshotLogBytes}", "above 0");
        Require(
            SnapshotGrowthPercent is >= 0 and <= 1000,
            nameof(SnapshotGrowthPercent),
            $"{SnapshotGrowthPercent}",
            "from 0 to 1000");
        Require(
            SnapshotWindowBytes >= 64 * 1024, nameof(SnapshotWindowBytes), $"{SnapshotWindowBytes}", "at least 65536");
        Require(
            SnapshotSendsPerStoreMax is >= 1 and <= 64,
            nameof(SnapshotSendsPerStoreMax),
            $"{SnapshotSendsPerStoreMax}",
            "from 1 to 64");
        Require(
            SnapshotBytesPerSecond is 0 or >= 64 * 1024,
            nameof(SnapshotBytesPerSecond),
            $"{SnapshotBytesPerSecond}",
            "at least 65536, or 0 for no limit");
        Require(SnapshotSendsMax > 0, nameof(SnapshotSendsMax), $"{SnapshotSendsMax}", "above 0");
        Require(SnapshotReceivesMax > 0, nameof(SnapshotReceivesMax), $"{SnapshotReceivesMax}", "above 0");
        Require(
            SnapshotStallElectionTimeouts >= 2,
            nameof(SnapshotStallElectionTimeouts),
            $"{SnapshotStallElectionTimeouts}",
            "at least 2");
    }

    // A program that sets only the election timeout must not get an error about the other two.
    private void RequireElectionTimeout()
    {
        var areOthersSet = HeartbeatInterval != _heartbeatInterval || ElectionRoundTrip != _electionRoundTrip;
        Require(
            areOthersSet || (ElectionTimeout >= _heartbeatInterval * 2 && ElectionTimeout > _electionRoundTrip * 20),
            nameof(ElectionTimeout),
            $"{ElectionTimeout}",
            $"above {_electionRoundTrip * 20}; less needs a shorter {nameof(HeartbeatInterval)} and "
            + nameof(ElectionRoundTrip));
    }

    /// <summary>The options of a replica on this store.</summary>
    internal ReplicaOptions OfReplica(GroupId group, ReplicaId replica, TimeSpan storedElectionTimeout) => new()
    {
        Group = group,
        Replica = replica,
        Boot = Boot,
        ElectionTimeout = ElectionTimeout,
        StoredElectionTimeout = storedElectionTimeout,
        HeartbeatInterval = HeartbeatInterval,
        ElectionRoundTrip = ElectionRoundTrip,
        LeaseReads = LeaseReads,
        AppendBytesMax = AppendBytesMax,
        InflightMessagesMax = InflightMessagesMax,
        CatchUpEntriesMax = CatchUpEntriesMax,
    };

    private static void Require(bool condition, string setting, string value, string allowed)
    {
        if (!condition)
        {
            throw new ArgumentException($"{setting} is {value}; it must be {allowed}.", setting);
        }
    }
}
