namespace Sampan.Routing;

/// <summary>What the batches of all regions of one client share. Any thread.</summary>
internal sealed class ClientBatching(IRegionDirectory directory, TimeProvider time)
{
    /// <summary>When writes leave.</summary>
    public BatchRounds Writes { get; } = new(directory, time);

    /// <summary>When steps leave. A write has three, so a round has as many callers as one of writes.</summary>
    public BatchRounds Steps { get; } = new(directory, time) { WaitingMax = 768 };

    /// <summary>When gets leave. They do not wait for writes.</summary>
    public BatchRounds Gets { get; } = new(directory, time);

    /// <summary>The writes that were canceled or have timed out.</summary>
    public UnsettledWrites Unsettled { get; } = new();
}
