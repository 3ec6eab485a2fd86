using System.Collections.Concurrent;

namespace Sampan.MultiRaft.Requests;

/// <summary>Unused requests. Their number is limited, so a burst does not stay in memory.</summary>
internal sealed class PendingRequestPool
{
    private const int KeptMax = 4096;

    private readonly ConcurrentQueue<PendingRequest> _free = new();

    // A caller often sends its next request right after a result. The object is then still in its processor's cache.
    private PendingRequest? _latest;

    /// <summary>Takes an unused request or creates one.</summary>
    public PendingRequest Rent() => Interlocked.Exchange(ref _latest, null)
        ?? (_free.TryDequeue(out var request) ? request : new PendingRequest(this));

    /// <summary>Returns a released request.</summary>
    public void Return(PendingRequest request)
    {
        if (Interlocked.Exchange(ref _latest, request) is { } earlier && _free.Count < KeptMax)
        {
            _free.Enqueue(earlier);
        }
    }
}
