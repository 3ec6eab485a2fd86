using System.Collections.Concurrent;

namespace Sampan.MultiRaft.Requests;

/// <summary>Unused requests. Their number is limited, so a burst does not stay in memory.</summary>
internal sealed class PendingRequestPool
{
    private const int KeptMax = 4096;

    private readonly ConcurrentQueue<PendingRequest> _free = new();

    /// <summary>Takes an unused request or creates one.</summary>
    public PendingRequest Rent() => _free.TryDequeue(out var request) ? request : new PendingRequest(this);

    /// <summary>Returns a released request.</summary>
    public void Return(PendingRequest request)
    {
        if (_free.Count < KeptMax)
        {
            _free.Enqueue(request);
        }
    }
}
