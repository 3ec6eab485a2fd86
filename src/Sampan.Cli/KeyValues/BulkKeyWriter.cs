namespace Sampan.Cli.KeyValues;

/// <summary>Writes many keys, several at a time.</summary>
internal static class BulkKeyWriter
{
    private static readonly TimeSpan _delayMax = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Writes all keys, and counts them. A key that appears twice gets its last value. After a failure, some of the
    /// later keys may be written.
    /// </summary>
    /// <param name="store">The store.</param>
    /// <param name="keys">The keys with their values.</param>
    /// <param name="writesMax">The largest number of open writes.</param>
    /// <param name="progress">Counts them.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task RunAsync(
        KeyValueStore store,
        IAsyncEnumerable<KeyValue> keys,
        int writesMax,
        KeyProgress progress,
        TimeProvider time,
        CancellationToken cancellation)
    {
        var open = new Dictionary<Bytes, Task<Bytes>>();
        await foreach (var pair in keys)
        {
            if (open.TryGetValue(pair.Key, out var earlier) || open.Count == writesMax)
            {
                var ended = earlier ?? await Task.WhenAny(open.Values);
                open.Remove(await ended);
            }

            open.Add(pair.Key, PutAsync(pair));
        }

        await Task.WhenAll(open.Values);

        async Task<Bytes> PutAsync(KeyValue pair)
        {
            var begun = time.GetUtcNow();
            if (pair.ExpiresAt <= begun)
            {
                return pair.Key;
            }

            var put = Expiring(KeyWrite.Put(pair.Key, pair.Value), pair.ExpiresAt - begun);
            var written = await store.WriteAsync([put], cancellation);

            // A time to live begins when the write is applied, which an election or a move can delay.
            var now = time.GetUtcNow();
            if (pair.ExpiresAt is { } end && now - begun > _delayMax)
            {
                var correction = Expiring(KeyWrite.Append(pair.Key, default).IfRevision(written.Revision), end - now);
                await store.WriteAsync([correction], cancellation);
            }

            progress.Add();
            return pair.Key;
        }
    }

    private static KeyWrite Expiring(KeyWrite write, TimeSpan? life) =>
        life is { } left ? write.ExpireAfter(new(Math.Clamp(left.Ticks, 1, KeyWrite.TimeToLiveMax.Ticks))) : write;
}
