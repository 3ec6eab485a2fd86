using Sampan.Model;

namespace Sampan.Raft.Events;

/// <summary>
/// The output of one round of a replica, taken by <see cref="RaftReplica.TakeReady"/>. Each part then has one owner.
/// The object can be reused for the next <see cref="Ready"/> of any replica after its parts were handed on.
/// </summary>
internal sealed class Ready
{
    /// <summary>
    /// Messages that claim only durable state (term, vote, index). They are sent now, before the write of this
    /// <see cref="Ready"/>.
    /// </summary>
    public List<Message> Outgoing { get; } = [];

    /// <summary>What the log must make durable, and the messages that wait for it; null if there is nothing.</summary>
    public PersistTask? Persist { get; internal set; }

    /// <summary>Input for the state machine; null if there is none.</summary>
    public ApplyTask? Apply { get; internal set; }

    /// <summary>Entries that must be read from the log before a follower can be served.</summary>
    public List<WantedEntries> Wanted { get; } = [];

    /// <summary>Events in order, for logs, metrics and checkers.</summary>
    public List<RaftEvent> Events { get; } = [];

    /// <summary>Clears the lists and references. Parts that were handed on do not change.</summary>
    public void Clear()
    {
        Outgoing.Clear();
        Persist = null;
        Apply = null;
        Wanted.Clear();
        Events.Clear();
    }
}
