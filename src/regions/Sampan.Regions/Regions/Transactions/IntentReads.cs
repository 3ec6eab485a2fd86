using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.Transactions;
using Sampan.Routing;
using Sampan.Sessions;

namespace Sampan.Regions.Transactions;

/// <summary>Lets a client's read wait for the intents that it meets. See <see cref="BlockedReads"/>.</summary>
internal static class IntentReads
{
    // Afterwards the client asks again, so it can name the key when its time limit ends.
    private static readonly TimeSpan _waitMax = TimeSpan.FromMilliseconds(500);

    /// <summary>Reads a region. A local read does not wait, and gets the values from before the intents.</summary>
    public static async ValueTask<ReadResult> ReadAsync(
        IGroupChannel region,
        ReadOnlyMemory<byte> query,
        ReadConsistency consistency,
        TimeProvider time,
        CancellationToken cancellation)
    {
        var read = await ExpiryReads.ReadAsync(region, query, consistency, time, cancellation).ConfigureAwait(false);
        var (delay, waited) = (TimeSpan.Zero, TimeSpan.Zero);
        while (RegionResult.FindIntent(read.Answer) is { LastRow: var lastRow } && waited < _waitMax)
        {
            await Task.Delay(delay, time, cancellation).ConfigureAwait(false);
            var again = BlockedReads.Repeat(query.Span, consistency == ReadConsistency.Local ? 0 : lastRow);
            read = await ExpiryReads.ReadAsync(region, again, consistency, time, cancellation).ConfigureAwait(false);
            (delay, waited) = (RegionRouter.Next(delay), waited + delay);
        }

        return read;
    }
}
