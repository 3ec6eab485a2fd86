using Sampan.Quotas;

namespace Sampan.Limits.Counts;

/// <summary>
/// Reads and writes records in the key-value store. It has its own client, because that of the application can belong
/// to another cluster. The client connects with the first request. Any thread.
/// </summary>
internal sealed class KeyValueCounts(EtcdConnection cluster, QuotaClock clock) : IDisposable
{
    // The members decide by their own clocks when a key expires.
    private static readonly TimeSpan _expiryMargin = TimeSpan.FromSeconds(10);

    private readonly Lazy<SampanClient> _client = new(() => Connect(cluster));

    private KeyValueStore Store => _client.Value.KeyValues();

    /// <summary>Throws unless this user can write the keys with a prefix.</summary>
    public async Task CheckAsync(string prefix, CancellationToken cancellation) =>
        await Store.DeleteAsync(prefix, cancellation).ConfigureAwait(false);

    /// <summary>Reads a record.</summary>
    public async Task<RecentRecords.Entry> ReadAsync(string key, CancellationToken cancellation) =>
        EntryOf(await Store.GetAsync(key, cancellation: cancellation).ConfigureAwait(false));

    /// <summary>Writes a record unless its key has changed. Returns whether it did, and what the key has now.</summary>
    public async Task<(bool IsWritten, RecentRecords.Entry Stored)> TryWriteAsync(
        PermitStep.WriteKeyValue write, CancellationToken cancellation)
    {
        var now = clock.Now;
        var rest = TimeSpan.FromMilliseconds(Math.Max(0, write.Record.FindEnd(now) - now));
        var put = KeyWrite.Put(write.Key, write.Record.ToJson()).ExpireAfter(rest + _expiryMargin).ReturnPrevious();
        var guarded = write.Revision == 0 ? put.IfAbsent() : put.IfRevision((ulong)write.Revision);
        var result = await Store.WriteAsync([guarded], cancellation).ConfigureAwait(false);
        return result.Succeeded
            ? (true, new RecentRecords.Entry((long)result.Revision, write.Record, clock.Now))
            : (false, EntryOf(result.Previous[0]));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_client.IsValueCreated)
        {
            _client.Value.Dispose();
        }
    }

    private static SampanClient Connect(EtcdConnection cluster) =>
        new(ClusterClient.OptionsOf(cluster) with { RequestTimeout = CountRule.RequestTime });

    private RecentRecords.Entry EntryOf(KeyValue? key) => key is null
        ? new(Revision: 0, PermitRecord.Empty, clock.Now)
        : new((long)key.Revision, PermitRecord.Parse(key.Value.Span), clock.Now);
}
