using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;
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
        var (delay, waited, id) = (TimeSpan.Zero, TimeSpan.Zero, unchecked((ulong)time.GetTimestamp()));
        List<KeyRange>? reserved = null;
        try
        {
            while (RegionResult.FindIntent(read.Answer) is var (_, lastRow, busy) && waited < _waitMax)
            {
                var isLocal = consistency == ReadConsistency.Local;
                if (!isLocal && busy is { } keys && reserved?.Exists(range => range.Includes(keys)) != true)
                {
                    (reserved ??= []).Add(keys);
                    await TrySendAsync(region, KeyReservations.EncodeForRead(id, keys, ends: false), cancellation)
                        .ConfigureAwait(false);
                }

                await Task.Delay(delay, time, cancellation).ConfigureAwait(false);
                var again = BlockedReads.Repeat(query.Span, isLocal ? 0 : lastRow);
                read = await ExpiryReads.ReadAsync(region, again, consistency, time, cancellation)
                    .ConfigureAwait(false);

                // Writes wait for a read that has a reservation, so it looks often.
                waited += delay;
                delay = reserved is null ? RegionRouter.Next(delay) : RegionRouter.Next(TimeSpan.Zero) + (waited / 8);
            }

            return read;
        }
        finally
        {
            reserved?.ForEach(
                keys => _ = TrySendAsync(region, KeyReservations.EncodeForRead(id, keys, ends: true), default));
        }
    }

    // Without its reservation, the read may still succeed. A reservation that is not ended expires.
    private static async Task TrySendAsync(IGroupChannel region, byte[] command, CancellationToken cancellation)
    {
        try
        {
            await region.ProposeAsync(command, term: null, cancellation).ConfigureAwait(false);
        }
        catch (RaftException)
        {
            // The next read reports a lasting failure.
        }
    }
}
