using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Load.Sagas;

/// <summary>Fills a cluster with copies of a stored saga, which is much faster than running them.</summary>
internal static class SagaCopies
{
    // Each of the 256 buckets gets about 400 sagas in a round.
    private const int RoundSagas = 100_000, KeysOfWrite = 800, WritesTogether = 4;

    /// <summary>Copies the keys of a saga for new IDs. Each copy expires when its original does.</summary>
    public static async Task AddAsync(string name, int count, CancellationToken cancellation)
    {
        using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [.. ServerCluster.Endpoints.Select(endpoint => endpoint.ToString())],
            RequestTimeout = TimeSpan.FromMinutes(10),
        });
        var store = client.KeyValues();
        var (id, keys) = await ReadOriginalAsync(store, $"/sampan/sagas/{name}/", cancellation);
        for (var done = 0; done < count; done += RoundSagas)
        {
            var ids = Enumerable.Range(0, Math.Min(count - done, RoundSagas))
                .Select(_ => Guid.CreateVersion7().ToString());

            // The keys of one write are neighbors, so that most writes have one region.
            var writes = from bucket in ids.GroupBy(BucketOf, StringComparer.Ordinal)
                         from key in keys
                         from some in bucket.Chunk(KeysOfWrite)
                         select some.Select(copy => Copy(key, id, copy, bucket.Key)).ToArray();
            foreach (var together in writes.Chunk(WritesTogether))
            {
                await Task.WhenAll(together.Select(async write => await store.WriteAsync(write, cancellation)));
            }

            await Console.Error.WriteLineAsync($"{Math.Min(count, done + RoundSagas)} copies", cancellation);
        }
    }

    private static string BucketOf(string id) =>
        string.Create(CultureInfo.InvariantCulture, $"/b/{SHA256.HashData(Encoding.UTF8.GetBytes(id))[0]:x2}/");

    private static KeyWrite Copy(Original key, string id, string copy, string bucket)
    {
        var write = KeyWrite.Put(
            key.Name.Replace(id, copy, StringComparison.Ordinal).Replace("/b/*/", bucket, StringComparison.Ordinal),
            key.Value.Replace(id, copy, StringComparison.Ordinal));
        return key.Life is { } life ? write.ExpireAfter(life) : write;
    }

    // A record has one further key: its entry in the index of due times, or in the list of finished sagas.
    private static async Task<(string Id, List<Original> Keys)> ReadOriginalAsync(
        KeyValueStore store, string prefix, CancellationToken cancellation)
    {
        var record = await store.ScanKeysAsync($"{prefix}b/", ReadConsistency.PageByPage, cancellation)
            .Select(key => key.ToString())
            .FirstAsync(key => key.Contains("/id/", StringComparison.Ordinal), cancellation);
        var id = record.Split('/')[^1];
        var keys = await store.ScanAsync(prefix, ReadConsistency.PageByPage, cancellation)
            .Where(found => found.Key.ToString().EndsWith(id, StringComparison.Ordinal))
            .Select(found => new Original(
                found.Key.ToString().Replace(BucketOf(id), "/b/*/", StringComparison.Ordinal),
                found.Value.ToString(),
                found.ExpiresAt - new Io.BootTimeProvider().GetUtcNow()))
            .ToListAsync(cancellation);
        return keys.Count == 2 ? (id, keys) : throw new InvalidOperationException($"{id} has {keys.Count} keys.");
    }

    private sealed record Original(string Name, string Value, TimeSpan? Life);
}
