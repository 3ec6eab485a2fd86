namespace Sampan.Routing;

/// <summary>What the batches of all regions of one client share. Any thread.</summary>
internal sealed class ClientBatching(IRegionDirectory directory, TimeProvider time)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    // Guards the latest question and its time.
    private readonly Lock _gate = new();
    private Task? _asking;
    private long _askedAt;
    private volatile bool _isUpgraded;

    /// <summary>When writes leave.</summary>
    public BatchRounds Writes { get; } = new(directory, time);

    /// <summary>When steps leave. A write has three, so a round has as many callers as one of writes.</summary>
    public BatchRounds Steps { get; } = new(directory, time) { WaitingMax = 768 };

    /// <summary>When gets leave. They do not wait for writes.</summary>
    public BatchRounds Gets { get; } = new(directory, time);

    /// <summary>Whether all stores accept batches. Until then, it asks them once a second, in the background.</summary>
    public bool IsAccepted()
    {
        if (!_isUpgraded)
        {
            lock (_gate)
            {
                if (_asking is null || (_asking.IsCompleted && time.GetElapsedTime(_askedAt) >= _interval))
                {
                    (_askedAt, _asking) = (time.GetTimestamp(), AskAsync());
                }
            }
        }

        return _isUpgraded;
    }

    private async Task AskAsync() => _isUpgraded = await directory.IsUpgradedAsync().ConfigureAwait(false);
}
