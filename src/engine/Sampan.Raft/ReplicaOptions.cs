using Sampan.Model;

namespace Sampan.Raft;

/// <summary>Settings of one replica. All limits are hard: what exceeds them is refused, not queued.</summary>
internal sealed record ReplicaOptions
{
    /// <summary>The group.</summary>
    public required GroupId Group { get; init; }

    /// <summary>This replica.</summary>
    public required ReplicaId Replica { get; init; }

    /// <summary>ID of this process run, for forwarded read requests.</summary>
    public required BootId Boot { get; init; }

    /// <summary>
    /// Election timeout T: a voter campaigns after at least this time without a leader. After a start, it also refuses
    /// votes for this time.
    /// </summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(1000);

    /// <summary>
    /// The election timeout before this start, from the store's log. In the first period after the start, the larger of
    /// both values applies.
    /// </summary>
    public TimeSpan StoredElectionTimeout { get; init; } = TimeSpan.Zero;

    /// <summary>Interval of the leader's heartbeats.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Upper limit of the time for a vote request and its answer, including one sync. The random part of the election
    /// timeout (a quarter of T) must exceed five round trips.
    /// </summary>
    public TimeSpan ElectionRoundTrip { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Whether reads may rest on the leader's lease instead of a round of heartbeats.</summary>
    public bool LeaseReads { get; init; }

    /// <summary>
    /// The lease that each answer grants to the leader. Without lease reads there is none, because the replica can vote
    /// for another leader earlier than after T.
    /// </summary>
    internal TimeSpan GrantedLease => LeaseReads ? ElectionTimeout : TimeSpan.Zero;

    /// <summary>
    /// Maximum difference between the speeds of two clocks, in parts per thousand. It shortens leases.
    /// </summary>
    public int ClockDriftPerMille { get; init; } = 100;

    /// <summary>Entry bytes of one append message.</summary>
    public int AppendBytesMax { get; init; } = 256 * 1024;

    /// <summary>Maximum number of unacknowledged appends to one follower.</summary>
    public int InflightMessagesMax { get; init; } = 256;

    /// <summary>Maximum bytes of entries in unacknowledged appends to one follower.</summary>
    public long InflightBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>Maximum bytes of uncommitted entries of a leader. Beyond it, proposals are refused.</summary>
    public long UncommittedBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>Maximum number of reads that wait for their index.</summary>
    public int PendingReadsMax { get; init; } = 16 * 1024;

    /// <summary>Maximum number of entries that a learner may lack when it is promoted.</summary>
    public ulong CatchUpEntriesMax { get; init; } = 1000;

    /// <summary>
    /// Whether a learner with an empty log gets a snapshot of all committed entries, and not the log.
    /// </summary>
    public bool SendsStateToLearners { get; init; }

    /// <summary>Throws <see cref="ArgumentException"/> naming the setting, its value and what is allowed.</summary>
    public void Validate()
    {
        Require(Group.Value > 0, nameof(Group), Group.ToString(), "above 0");
        Require(Replica != ReplicaId.None, nameof(Replica), Replica.ToString(), "above 0");
        Require(ElectionTimeout > TimeSpan.Zero, nameof(ElectionTimeout), ElectionTimeout.ToString(), "above 0");
        Require(
            HeartbeatInterval > TimeSpan.Zero && HeartbeatInterval * 2 <= ElectionTimeout,
            nameof(HeartbeatInterval),
            HeartbeatInterval.ToString(),
            $"above 0 and at most half of the election timeout ({ElectionTimeout})");
        Require(
            ElectionRoundTrip > TimeSpan.Zero && ElectionRoundTrip * 20 < ElectionTimeout,
            nameof(ElectionRoundTrip),
            ElectionRoundTrip.ToString(),
            $"above 0 and less than a twentieth of the election timeout ({ElectionTimeout})");
        Require(
            ClockDriftPerMille is >= 0 and < 1000,
            nameof(ClockDriftPerMille),
            $"{ClockDriftPerMille}",
            "from 0 to 999");
        Require(AppendBytesMax > 0, nameof(AppendBytesMax), $"{AppendBytesMax}", "above 0");
        Require(InflightMessagesMax > 0, nameof(InflightMessagesMax), $"{InflightMessagesMax}", "above 0");
        Require(InflightBytesMax > 0, nameof(InflightBytesMax), $"{InflightBytesMax}", "above 0");
        Require(UncommittedBytesMax > 0, nameof(UncommittedBytesMax), $"{UncommittedBytesMax}", "above 0");
        Require(PendingReadsMax > 0, nameof(PendingReadsMax), $"{PendingReadsMax}", "above 0");
    }

    private static void Require(bool condition, string setting, string value, string allowed)
    {
        if (!condition)
        {
            throw new ArgumentException($"{setting} is {value}; it must be {allowed}.", setting);
        }
    }
}
