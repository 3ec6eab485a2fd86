namespace Sampan.Simulation.Faults;

/// <summary>
/// The faults and operations in a simulation. A report counts each kind, because a kind that never occurred proves
/// nothing.
/// </summary>
public enum FaultKind
{
    /// <summary>A message between replicas was lost.</summary>
    MessageDropped = 0,

    /// <summary>A message between replicas arrived twice.</summary>
    MessageRepeated = 1,

    /// <summary>A message between replicas was overtaken by later ones.</summary>
    MessageOvertaken = 2,

    /// <summary>A message took a hundred times as long as usual.</summary>
    MessageDelayed = 3,

    /// <summary>Messages held back by a blocked connection arrived in a burst.</summary>
    BurstAfterClog = 4,

    /// <summary>One store cannot send to another, but receives from it.</summary>
    OneWayCut = 5,

    /// <summary>A store is cut off from all others.</summary>
    StoreIsolated = 6,

    /// <summary>The stores are split into two halves.</summary>
    Halves = 7,

    /// <summary>Two halves with one store connected to both.</summary>
    Bridge = 8,

    /// <summary>Each store is connected only to its two neighbors.</summary>
    Ring = 9,

    /// <summary>All stores are connected only to one store.</summary>
    Star = 10,

    /// <summary>Two stores are disconnected.</summary>
    PairCut = 11,

    /// <summary>A connection breaks and recovers repeatedly.</summary>
    Flapping = 12,

    /// <summary>A connection breaks, and messages in transit are lost.</summary>
    StreamReset = 13,

    /// <summary>One end of a broken connection does not notice it for a long time.</summary>
    StreamHalfOpen = 14,

    /// <summary>A connection opens while one end still uses the previous one.</summary>
    StreamStale = 15,

    /// <summary>An unknown store connects: of another cluster or with an unknown incarnation.</summary>
    Stranger = 16,

    /// <summary>An append contained fewer entries than the leader had.</summary>
    AppendCut = 17,

    /// <summary>An append started with entries that were sent before.</summary>
    AppendRepeatsEntries = 18,

    /// <summary>A store got no commit index for a while, and snapshots instead of entries.</summary>
    SnapshotForEntries = 19,

    /// <summary>A process is killed; the machine continues.</summary>
    ProcessKilled = 20,

    /// <summary>A store loses its power.</summary>
    PowerLost = 21,

    /// <summary>Power is lost during a disk call.</summary>
    PowerLostInCall = 22,

    /// <summary>The process is killed during a disk call.</summary>
    KilledInCall = 23,

    /// <summary>A store crashes while it starts.</summary>
    DiedInStart = 24,

    /// <summary>A store crashes repeatedly, shortly after each start.</summary>
    CrashLoop = 25,

    /// <summary>All processes are killed at once.</summary>
    AllKilled = 26,

    /// <summary>All stores lose their power at once.</summary>
    AllPowerLost = 27,

    /// <summary>A leader is isolated, reconnected, and then all stores lose power.</summary>
    CutThenPowerLost = 28,

    /// <summary>A process is paused.</summary>
    ProcessPaused = 29,

    /// <summary>A process is paused for several election timeouts.</summary>
    ProcessPausedLong = 30,

    /// <summary>One thread is paused.</summary>
    ThreadPaused = 31,

    /// <summary>A process is many times slower.</summary>
    ProcessSlow = 32,

    /// <summary>A store restarts with another election timeout.</summary>
    TimeoutChanged = 33,

    /// <summary>One or all processes are paused for up to a minute.</summary>
    PausedForMinute = 34,

    /// <summary>A call to read fails.</summary>
    ReadFailed = 40,

    /// <summary>A call to write fails, perhaps done in part.</summary>
    WriteFailed = 41,

    /// <summary>A sync of a file fails once, and its data is lost.</summary>
    SyncFailed = 42,

    /// <summary>A sync of a directory fails once, and its names are lost.</summary>
    DirectorySyncFailed = 43,

    /// <summary>A rename fails.</summary>
    RenameFailed = 44,

    /// <summary>The device fails until the store restarts.</summary>
    DeviceGone = 45,

    /// <summary>The disk is full for a while.</summary>
    DiskFull = 46,

    /// <summary>A disk is many times slower.</summary>
    DiskSlow = 47,

    /// <summary>Syncs take about as long as elections.</summary>
    DiskHung = 48,

    /// <summary>No disk call returns for longer than an election timeout.</summary>
    DeviceHung = 49,

    /// <summary>The disk is read-only until the store restarts.</summary>
    DiskReadOnly = 50,

    /// <summary>No file can be opened: the process has too many open.</summary>
    TooManyOpen = 51,

    /// <summary>A bit of the log flips.</summary>
    LogBitFlipped = 60,

    /// <summary>A sector of the log becomes zero.</summary>
    LogSectorZeroed = 61,

    /// <summary>A sector of the log is as it was before its last write.</summary>
    LogSectorStale = 62,

    /// <summary>A segment of the log is cut short.</summary>
    LogTruncated = 63,

    /// <summary>A segment of the log is missing.</summary>
    SegmentMissing = 64,

    /// <summary>A bit of a snapshot flips.</summary>
    SnapshotDamaged = 65,

    /// <summary>The identity of a store is damaged.</summary>
    IdentityDamaged = 66,

    /// <summary>A store returns with an empty disk.</summary>
    DiskWiped = 67,

    /// <summary>A write went to the wrong place in the log.</summary>
    WriteMisdirected = 68,

    /// <summary>Two segments of the log were swapped.</summary>
    SegmentsSwapped = 69,

    /// <summary>A file of a snapshot is cut short.</summary>
    SnapshotTruncated = 70,

    /// <summary>A file of a snapshot is missing, or every file of every snapshot.</summary>
    SnapshotMissing = 71,

    /// <summary>A snapshot was replaced by one of another group or store.</summary>
    SnapshotForeign = 72,

    /// <summary>The identity of a store is missing, or cut short.</summary>
    IdentityMissing = 73,

    /// <summary>The log of a running store is damaged and read later.</summary>
    LogRotsInUse = 74,

    /// <summary>A snapshot of a running store is damaged and needed later.</summary>
    SnapshotRotsInUse = 75,

    /// <summary>The newer of two snapshots is damaged. The store must use the older one, if necessary alone.</summary>
    NewerSnapshotDamaged = 76,

    /// <summary>A wall clock is wrong.</summary>
    WallClockSkewed = 80,

    /// <summary>A wall clock jumps, forward or back.</summary>
    WallClockJumped = 81,

    /// <summary>A clock drifts.</summary>
    ClockDrifts = 82,

    /// <summary>A process and its clock are stopped.</summary>
    ClockStopped = 83,

    /// <summary>A learner is added.</summary>
    LearnerAdded = 100,

    /// <summary>A learner is promoted.</summary>
    LearnerPromoted = 101,

    /// <summary>A voter becomes a learner.</summary>
    VoterDemoted = 102,

    /// <summary>A member is removed.</summary>
    MemberRemoved = 103,

    /// <summary>The leader is removed.</summary>
    LeaderRemoved = 104,

    /// <summary>Several members change at once.</summary>
    SeveralChanged = 105,

    /// <summary>A member's priority changes.</summary>
    PriorityChanged = 106,

    /// <summary>A member that lost its disk is replaced.</summary>
    MemberReplaced = 107,

    /// <summary>Leadership is transferred.</summary>
    LeadershipTransferred = 108,

    /// <summary>A snapshot is taken on demand.</summary>
    SnapshotTaken = 109,

    /// <summary>A store crashes while it receives a snapshot.</summary>
    InstallInterrupted = 110,

    /// <summary>A voter is added on a store without a replica.</summary>
    VoterAdded = 111,

    /// <summary>A client retries a refused request.</summary>
    CallRetried = 120,

    /// <summary>A client cancels a call that continues.</summary>
    CallCancelled = 121,

    /// <summary>A client sends several requests at once.</summary>
    CallsPipelined = 122,

    /// <summary>Messages to or from a store take about as long as an election.</summary>
    WayLags = 123,

    /// <summary>A store receives late messages, and then cannot send.</summary>
    LaggardMuted = 124,

    /// <summary>A store is isolated or crashes during a membership change.</summary>
    CutInChange = 125,

    /// <summary>A leader is isolated with unfinished writes, and returns as soon as there is another leader.</summary>
    LeaderDeposed = 126,

    /// <summary>A leader is isolated during a leadership transfer.</summary>
    CutInTransfer = 127,

    /// <summary>Vote requests and their answers take about as long as elections, and are reordered.</summary>
    BallotsHeld = 128,

    /// <summary>One group writes until all segments are replaced while others are idle; then a store crashes.</summary>
    LogFilled = 129,

    /// <summary>A learner is promoted without receiving the entry, and the leader is isolated.</summary>
    PromotedUnheard = 130,

    /// <summary>During a membership change, the leader is left with a majority of only one configuration.</summary>
    SplitInChange = 131,

    /// <summary>A client repeats a write with an unknown outcome.</summary>
    CallReplayed = 132,

    /// <summary>
    /// Followers that granted a lease restart just before another replica campaigns that had no contact with the
    /// leader. The leader is isolated and does not notice.
    /// </summary>
    PromiseForgotten = 133,

    /// <summary>The last operation is a leadership transfer to a store that never returns.</summary>
    HandedToNobody = 134,

    /// <summary>
    /// All connections of a store break, and its host refuses new ones for a while, although the process runs.
    /// </summary>
    ConnectionsRefused = 135,

    /// <summary>A learner is added on a store that is stopped, as with etcd's API.</summary>
    StoppedStoreAdded = 136,

    /// <summary>The power of a store fails while its group is restored from a snapshot file.</summary>
    PowerLostInRestore = 139,
}
