namespace Sampan.Routing;

/// <summary>What the batches of all regions of one client share. Any thread.</summary>
internal sealed class ClientBatching(IRegionDirectory directory, TimeProvider time)
{
    /// <summary>
    /// When writes and steps leave. With rounds of their own, a few steps beside many writes would each need a call and
    /// a sync.
    /// </summary>
    public BatchRounds Writes { get; } = new(directory, time);

    /// <summary>When gets leave. They do not wait for writes.</summary>
    public BatchRounds Gets { get; } = new(directory, time);

    /// <summary>The writes that were canceled or have timed out.</summary>
    public UnsettledWrites Unsettled { get; } = new();
}
