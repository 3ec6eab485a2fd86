using Sampan.Base;
using Sampan.Model;

namespace Sampan.Raft.Progress;

/// <summary>The leader's view of one member, including itself.</summary>
/// <remarks>
/// Invariant: <see cref="Match"/> &lt; <see cref="Next"/>, and <see cref="Match"/> never falls within a term (I-13).
/// </remarks>
internal sealed class MemberProgress
{
    private readonly Inflights _inflights;

    /// <summary>Creates the progress of a member whose log is unknown.</summary>
    public MemberProgress(ReplicaId replica, ulong next, Inflights inflights, Instant now)
    {
        Replica = replica;
        Next = Math.Max(next, 1);
        _inflights = inflights;
        ContactStamp = now;
    }

    /// <summary>The member.</summary>
    public ReplicaId Replica { get; }

    /// <summary>The replication state.</summary>
    public ProgressState State { get; private set; }

    /// <summary>The last index at which the member's durable log is known to equal the leader's.</summary>
    public ulong Match { get; private set; }

    /// <summary>The next entry to send.</summary>
    public ulong Next { get; private set; }

    /// <summary>Whether the member is a learner.</summary>
    public bool IsLearner { get; set; }

    /// <summary>
    /// In state Probe: an append is unanswered. Nothing more is sent until it or a heartbeat is answered.
    /// </summary>
    public bool IsProbeSent { get; private set; }

    /// <summary>An append must be sent even without entries, to detect missing ones.</summary>
    public bool AppendDue { get; set; }

    /// <summary>
    /// The range of entries being read from disk for this member; empty if none. It stays until the read is answered,
    /// so that a second read does not start before.
    /// </summary>
    public IndexRange Waiting { get; set; }

    /// <summary>In state Snapshot: the index of the snapshot being sent; 0 if there is none yet.</summary>
    public ulong PendingSnapshotIndex { get; private set; }

    /// <summary>The member requested a snapshot at or above this index; 0 if not.</summary>
    public ulong NeedSnapshotIndex { get; set; }

    /// <summary>
    /// The member began as a learner with an empty log, and gets no entries up to this index; null for other members.
    /// </summary>
    public ulong? JoinIndex { get; set; }

    /// <summary>
    /// The index of the snapshot that the member gets or has got, until it has caught up behind it; 0 otherwise.
    /// </summary>
    public ulong CatchUpIndex { get; set; }

    /// <summary>The last commit index sent to the member.</summary>
    public ulong CommitSent { get; set; }

    /// <summary>
    /// When the newest request that the member answered was sent; before the first answer, the start of the term.
    /// </summary>
    public Instant ContactStamp { get; private set; }

    /// <summary>
    /// The same for heartbeats between the stores while the group hibernated. They grant no lease.
    /// </summary>
    public Instant StoreContactStamp { get; set; }

    /// <summary>The last contact, of the replicas or of their stores.</summary>
    public Instant LastContact => Instant.Max(ContactStamp, StoreContactStamp);

    /// <summary>
    /// When the newest answered heartbeat was sent, if the member hibernates since then; otherwise zero.
    /// </summary>
    public Instant HibernationStamp { get; set; }

    /// <summary>
    /// How long after a request the member refuses to elect another leader; zero before its first answer.
    /// </summary>
    public TimeSpan GrantedTimeout { get; private set; }

    /// <summary>
    /// Whether the member answered in this term. Check-quorum assumes contact from the start of the term; the status
    /// for operators must not.
    /// </summary>
    public bool HasAnswered { get; private set; }

    /// <summary>The newest read round it answered.</summary>
    public ulong AckedRound { get; private set; }

    /// <summary>Unacknowledged appends.</summary>
    public Inflights Inflights => _inflights;

    /// <summary>Whether no entries may be sent now.</summary>
    public bool IsPaused => State switch
    {
        ProgressState.Probe => IsProbeSent,
        ProgressState.Replicate => _inflights.IsFull,
        _ => true,
    };

    /// <summary>Records the answer to a request that was sent at <paramref name="stamp"/>.</summary>
    public void Answered(Instant stamp, TimeSpan grantedTimeout, ulong round)
    {
        // A lease grant belongs to its request. A late answer, from before the member's timeout was shortened, must not
        // extend a newer grant.
        if (stamp >= ContactStamp)
        {
            var keepsShorter = stamp == ContactStamp && GrantedTimeout > TimeSpan.Zero
                && GrantedTimeout < grantedTimeout;
            GrantedTimeout = keepsShorter ? GrantedTimeout : grantedTimeout;
            ContactStamp = stamp;
        }

        HasAnswered = true;
        AckedRound = Math.Max(AckedRound, round);
    }

    /// <summary>
    /// Records that the member has the log up to <paramref name="index"/>; returns whether this is new.
    /// </summary>
    public bool MatchTo(ulong index)
    {
        Next = Math.Max(Next, index + 1);
        if (index <= Match)
        {
            return false;
        }

        Match = index;
        return true;
    }

    /// <summary>Starts to search for the end of the member's log, from <paramref name="next"/> downward.</summary>
    public void BecomeProbe(ulong next)
    {
        State = ProgressState.Probe;
        Next = Math.Max(next, Match + 1);
        PendingSnapshotIndex = 0;
        IsProbeSent = false;
        _inflights.Clear();
    }

    /// <summary>The member's log is known: appends are pipelined from <see cref="Match"/> on.</summary>
    public void BecomeReplicate()
    {
        State = ProgressState.Replicate;
        Next = Match + 1;
        PendingSnapshotIndex = 0;
        IsProbeSent = false;
        _inflights.Clear();
    }

    /// <summary>A snapshot at <paramref name="index"/> is being sent; 0 if there is none yet.</summary>
    public void BecomeSnapshot(ulong index)
    {
        State = ProgressState.Snapshot;
        PendingSnapshotIndex = index;
        CatchUpIndex = index;
        IsProbeSent = false;
        _inflights.Clear();
    }

    /// <summary>Records a sent append with entries up to <paramref name="lastIndex"/>, or without entries.</summary>
    public void AppendSent(ulong lastIndex, long bytes)
    {
        AppendDue = false;
        if (State == ProgressState.Probe)
        {
            IsProbeSent = true;
            return;
        }

        Invariant.Holds(State == ProgressState.Replicate);
        if (lastIndex >= Next)
        {
            _inflights.Add(lastIndex, bytes);
            Next = lastIndex + 1;
        }
    }

    /// <summary>A heartbeat was answered: a lost probe may be sent again.</summary>
    public void Resume() => IsProbeSent = false;

    /// <summary>Sends nothing until a heartbeat is answered.</summary>
    public void Pause()
    {
        if (State == ProgressState.Probe)
        {
            IsProbeSent = true;
        }
    }
}
