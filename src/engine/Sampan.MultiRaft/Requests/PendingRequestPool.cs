using System.Collections.Concurrent;

namespace Sampan.MultiRaft.Requests;

/// <summary>Unused requests. Their number is limited, so a burst does not stay in memory.</summary>
internal sealed class PendingRequestPool
{
    private const int KeptMax = 4096;
    private const int ReturnsPerCount = 64;

    private readonly ConcurrentQueue<PendingRequest> _free = new();

    // Counting the queue is slow, so only every so many requests do it. Races only move the next count.
    private int _untilCount;
    private bool _isFull;

    /// <summary>Takes an unused request or creates one.</summary>
    public PendingRequest Rent() => _free.TryDequeue(out var request) ? request : new PendingRequest(this);

    /// <summary>Returns a released request.</summary>
    public void Return(PendingRequest request)
    {
        if (--_untilCount < 0)
        {
            (_untilCount, _isFull) = (ReturnsPerCount, _free.Count >= KeptMax);
        }

        if (!_isFull)
        {
            _free.Enqueue(request);
        }
    }
}
