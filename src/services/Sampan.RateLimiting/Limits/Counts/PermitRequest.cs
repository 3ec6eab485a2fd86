using System.Threading.RateLimiting;

namespace Sampan.Limits.Counts;

/// <summary>
/// A request that waits for its permits. The first result counts. Only the task of its partition changes it.
/// </summary>
internal sealed class PermitRequest(int permits, long beginTimestamp)
    : TaskCompletionSource<RateLimitLease>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    /// <summary>The number of permits.</summary>
    public int Permits => permits;

    /// <summary>When it began, or when the cluster last stored its permits.</summary>
    public long WaitTimestamp { get; set; } = beginTimestamp;

    /// <summary>The end with which its permits are stored, but which is too early to give them; 0 if none.</summary>
    public long StoredEnd { get; set; }

    /// <summary>How many milliseconds the write of these permits took.</summary>
    public long WriteMilliseconds { get; set; }
}
