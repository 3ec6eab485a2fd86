namespace Sampan.Testing.Workers;

/// <summary>Keeps the order of one worker's output, separately for each kind.</summary>
internal sealed class SimulatedOrders
{
    /// <summary>The order of what it adds to mailboxes.</summary>
    public ArrivalOrder Posts { get; private init; } = new();

    /// <summary>The order of what it sends to other processes.</summary>
    public ArrivalOrder Sends { get; private init; } = new();

    /// <summary>Returns orders that continue behind the output so far, independently of these.</summary>
    public SimulatedOrders Copy() => new() { Posts = Posts.Copy(), Sends = Sends.Copy() };
}
