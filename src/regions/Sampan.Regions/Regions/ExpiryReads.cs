using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions;

/// <summary>
/// Makes a key absent as soon as it expires, although the time of a region advances only with its commands. The store
/// does not hide the key itself: another store with a slower clock would show it again.
/// </summary>
internal static class ExpiryReads
{
    /// <summary>Reads a region. If a key of the answer is due, it advances the time and reads again.</summary>
    public static async ValueTask<ReadResult> ReadAsync(
        IGroupChannel region,
        ReadOnlyMemory<byte> query,
        ReadConsistency consistency,
        TimeProvider time,
        CancellationToken cancellation)
    {
        var read = await region.ReadAsync(query, consistency, cancellation).ConfigureAwait(false);
        if (consistency == ReadConsistency.Local || !RegionResult.HasExpired(read.Answer, time.GetUtcNow().UtcTicks))
        {
            return read;
        }

        await region.ProposeAsync(KeyExpiry.Encode(keysMax: 0), term: null, cancellation).ConfigureAwait(false);
        return await region.ReadAsync(query, consistency, cancellation).ConfigureAwait(false);
    }
}
