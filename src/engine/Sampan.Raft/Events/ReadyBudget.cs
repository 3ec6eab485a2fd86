namespace Sampan.Raft.Events;

/// <summary>How much one Ready may carry.</summary>
/// <param name="PersistBytes">
/// Maximum bytes of entries for the log; 0 if its queue is full. Then nothing is persisted, and nothing that waits for
/// it is sent, but appends and heartbeats still are. One entry above the limit is taken alone.
/// </param>
/// <param name="ApplyEntriesMax">Committed entries handed out at most.</param>
/// <param name="EndOfRound">
/// Whether the group's mailbox is empty. If so, the leader notifies followers of a new commit index (O24).
/// </param>
internal readonly record struct ReadyBudget(long PersistBytes, int ApplyEntriesMax, bool EndOfRound)
{
    /// <summary>The log is short of disk space: terms, votes and snapshots are persisted, entries are not.</summary>
    public bool IsWithoutEntries { get; init; }

    /// <summary>No limit, at the end of a round.</summary>
    public static ReadyBudget Unlimited => new(long.MaxValue, int.MaxValue, EndOfRound: true);
}
