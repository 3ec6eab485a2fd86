using Sampan.Base;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// A heartbeat between two stores. It takes the place of the heartbeats of all hibernating groups that both have.
/// </summary>
public sealed record StoreHeartbeat
{
    /// <summary>The sender's clock when it sent the message. Only the sender may interpret the value.</summary>
    public required Instant Stamp { get; init; }

    /// <summary>
    /// The newest <see cref="Stamp"/> of the receiver that has arrived at the sender; zero if none has. So contact
    /// starts when a message is sent, never when its answer arrives (D4).
    /// </summary>
    public required Instant Echo { get; init; }

    /// <summary>
    /// How many leaders have stopped on the sender while it runs, for example because their state machine failed. If
    /// the number rises, members of groups that this store led must look for a new leader.
    /// </summary>
    public required ulong StoppedLeaders { get; init; }
}
