using Sampan.Engine;

namespace Sampan.Regions.Health;

/// <summary>Receives the frozen keys of a region, perhaps after its owner has stopped waiting. Any thread.</summary>
internal sealed class RegionCut : IDisposable
{
    // Guards the view until it is set.
    private readonly Lock _gate = new();
    private bool _isDisposed;

    /// <summary>The keys; null before <see cref="Set"/>.</summary>
    public IStorageView? View { get; private set; }

    /// <summary>The last index whose effects are in the view.</summary>
    public ulong Index { get; private set; }

    /// <summary>Takes over a view.</summary>
    public void Set(ulong index, IStorageView view)
    {
        lock (_gate)
        {
            Index = index;
            View = view;
            if (_isDisposed)
            {
                view.Dispose();
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            View?.Dispose();
        }
    }
}
