using System.Threading.RateLimiting;

namespace Sampan.Limits.Counts;

/// <summary>A request that waits for its permits. The first result counts.</summary>
internal sealed class PermitRequest(int permits, long beginTimestamp)
    : TaskCompletionSource<RateLimitLease>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    /// <summary>The number of permits.</summary>
    public int Permits => permits;

    /// <summary>When it began.</summary>
    public long BeginTimestamp => beginTimestamp;
}
