using Sampan.Base;
using Sampan.Sessions;
using Sampan.Storage.Log;

namespace Sampan.Simulation;

/// <summary>
/// The properties of a simulated cluster: numbers of stores, voters, learners and groups, and the settings that all
/// stores share. They are drawn from the seed unless the options fix them. Small clusters are most frequent, because
/// every fault has an effect there.
/// </summary>
internal sealed class ClusterShape
{
    private static readonly int[] _voterWeights = [0, 8, 6, 50, 6, 20, 4, 6];

    /// <summary>Draws a shape.</summary>
    public ClusterShape(SimulationOptions options, Prng prng)
    {
        options = options.Workload == SimulatedWorkload.Transactions ? Shrink(options, prng) : options;
        Voters = options.Voters ?? DrawVoters(options, prng);
        Learners = options.Learners ?? (prng.Chance(1, 4) ? prng.NextBetween(1, 3) : 0);
        var spares = options.Stores is { } stores ? Math.Max(0, stores - Voters) : prng.NextBelow(3);
        Stores = options.Stores ?? Voters + Learners + spares;
        Learners = Math.Min(Learners, Math.Max(0, Stores - Voters));
        Groups = options.Groups ?? DrawGroups(prng);
        if (options is { Workload: SimulatedWorkload.Regions or SimulatedWorkload.Transactions, Groups: null })
        {
            Groups = 2 + (int)(options.Seed % 4);
        }

        Clients = options.Clients ?? prng.NextBetween(2, 8);
        Workload = options.Workload ?? DrawWorkload(prng);
        if (options.Machine is null && !SimulatedPart.IsAvailable(Workload))
        {
            Workload = SimulatedWorkload.Registers;
        }

        LeaseReads = prng.Chance(1, 2);
        AppendBytesMax = prng.Chance(1, 3) ? prng.NextBetween(1, 200) : 256 * 1024;
        InflightMessagesMax = prng.Chance(1, 3) ? prng.NextBetween(1, 4) : 256;
        if (options.Provoked == RareSituation.LongBacklog)
        {
            (AppendBytesMax, InflightMessagesMax) = (1, 1);
        }

        SegmentBytes = DrawSegmentBytes(prng);
        CatchUpEntriesMax = (ulong)prng.NextBetween(1, 100);
        ListsPeers = prng.Chance(1, 2);
        HasIdleGroups = prng.Chance(1, 2);
        PaddingBytesMax = prng.Chance(1, 2) ? 0 : prng.NextBetween(100, 900);
        ChangesMembers = options.HasFaults & prng.Chance(2, 3);
        DamagesDisks = options.HasFaults & prng.Chance(1, 2);
        FailsDisks = options.HasFaults & prng.Chance(1, 2);
        ReordersMessages = options.HasFaults & prng.Chance(1, 2);
        ChangesTimeout = options.HasFaults & prng.Chance(1, 6);
        HasDurableMachines = prng.Chance(1, 3);
        SessionLifetime = prng.Chance(1, 2) ? SessionTable.Lifetime : options.ElectionTimeout * prng.NextBetween(1, 20);
        CompactsToDurableStates = prng.Chance(2, 3);
        HasMixedSettings = prng.Chance(1, 6);
        HibernateAfter = prng.Chance(1, 4) ? Timeout.InfiniteTimeSpan : options.ElectionTimeout / 6 * prng.NextBelow(3);
    }

    /// <summary>Stores.</summary>
    public int Stores { get; }

    /// <summary>Voters that each group begins with.</summary>
    public int Voters { get; }

    /// <summary>Learners that each group begins with.</summary>
    public int Learners { get; }

    /// <summary>Groups.</summary>
    public int Groups { get; }

    /// <summary>Clients.</summary>
    public int Clients { get; }

    /// <summary>What the groups replicate.</summary>
    public SimulatedWorkload Workload { get; }

    /// <summary>Whether the groups are regions of the message queue.</summary>
    public bool HasQueue => Workload == SimulatedWorkload.Queue;

    /// <summary>Whether reads may rest on leases.</summary>
    public bool LeaseReads { get; }

    /// <summary>Whether every second store has lease reads off, even if the others have them on.</summary>
    public bool HasMixedSettings { get; }

    /// <summary>
    /// Maximum clock drift in parts per million. With lease reads, the fastest clock differs from the slowest one by as
    /// much as the stores are configured for (<see cref="Raft.ReplicaOptions.ClockDriftPerMille"/>, 100). Without,
    /// clocks affect no guarantee and may differ more.
    /// </summary>
    public int ClockRatePpmMax => LeaseReads ? 47_600 : 100_000;

    /// <summary>Maximum entry bytes of one append. Small values split logs into many appends.</summary>
    public int AppendBytesMax { get; }

    /// <summary>Appends under way to one follower.</summary>
    public int InflightMessagesMax { get; }

    /// <summary>Bytes of a segment of the log.</summary>
    public int SegmentBytes { get; }

    /// <summary>How long a group is at rest before it hibernates; mostly short, and never in some clusters.</summary>
    public TimeSpan HibernateAfter { get; }

    /// <summary>How many entries a learner may lack when it is promoted.</summary>
    public ulong CatchUpEntriesMax { get; }

    /// <summary>
    /// Whether the settings of each store name all stores; otherwise they know each other from configurations.
    /// </summary>
    public bool ListsPeers { get; }

    /// <summary>Whether most requests go to one group, so that the log grows without writes of the others.</summary>
    public bool HasIdleGroups { get; }

    /// <summary>Maximum padding of a command. Long commands fill segments of the log.</summary>
    public int PaddingBytesMax { get; }

    /// <summary>Whether the membership changes.</summary>
    public bool ChangesMembers { get; }

    /// <summary>Whether disks lose or damage data.</summary>
    public bool DamagesDisks { get; }

    /// <summary>Whether calls of the disk fail.</summary>
    public bool FailsDisks { get; }

    /// <summary>Whether messages between replicas are repeated and overtake each other.</summary>
    public bool ReordersMessages { get; }

    /// <summary>Whether stores come back with other election timeouts.</summary>
    public bool ChangesTimeout { get; }

    /// <summary>Whether state machines of registers are durable.</summary>
    public bool HasDurableMachines { get; }

    /// <summary>
    /// How long sessions last without commands. With a short lifetime, callers often pause for longer.
    /// </summary>
    public TimeSpan SessionLifetime { get; }

    /// <summary>Whether the logs of durable machines are compacted without snapshots.</summary>
    public bool CompactsToDurableStates { get; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Stores} stores, {Groups} groups of {Voters} voters and {Learners} learners, {Workload}"
        + (LeaseReads ? ", leases" : string.Empty);

    // A write across regions needs many entries. In a large cluster, the events of a run would suffice for only a few.
    private static SimulationOptions Shrink(SimulationOptions options, Prng prng) =>
        options is { Stores: null, Voters: null, Learners: null }
            ? options with
            {
                Stores = 3,
                Voters = prng.Chance(1, 2) ? 1 : 3,
                Learners = 0,
                Clients = options.Clients ?? 0,
            }
            : options;

    private static int DrawVoters(SimulationOptions options, Prng prng)
    {
        var most = Math.Min(_voterWeights.Length - 1, options.Stores ?? int.MaxValue);
        var drawn = prng.NextBelow(_voterWeights.Take(most + 1).Sum());
        var voters = 1;
        while (drawn >= _voterWeights[voters])
        {
            drawn -= _voterWeights[voters];
            voters++;
        }

        return voters;
    }

    // As small as the groups allow, or twice that, so that segments fill up and are reused.
    private int DrawSegmentBytes(Prng prng)
    {
        var bytes = 64 * 1024;
        while (SegmentHalf(bytes) < Groups * LogOptions.GroupBytesMax)
        {
            bytes *= 2;
        }

        return bytes << prng.NextBelow(2);

        static long SegmentHalf(int bytes) => (bytes / 2) - 4096;
    }

    private static SimulatedWorkload DrawWorkload(Prng prng) => prng.NextBelow(8) switch
    {
        0 => SimulatedWorkload.Etcd,
        1 => SimulatedWorkload.Commands,
        2 => SimulatedWorkload.Leases,
        _ => SimulatedWorkload.Registers,
    };

    private static int DrawGroups(Prng prng) => prng.NextBelow(20) switch
    {
        < 13 => 1,
        < 19 => prng.NextBetween(2, 4),
        _ => prng.NextBetween(5, 16),
    };
}
