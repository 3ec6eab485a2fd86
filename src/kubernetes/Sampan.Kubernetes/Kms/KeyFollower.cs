using Sampan.Connections;
using Sampan.Secrets;

namespace Sampan.Kubernetes.Kms;

/// <summary>
/// Keeps the key ring of a plug-in up to date, writes back the keys that a restore has removed, and raises and resolves
/// the alarm <c>kms.READER</c>. Any thread.
/// </summary>
internal sealed class KeyFollower(EtcdConnection connection, PrivateKey privateKey) : IAsyncDisposable
{
    private readonly BackgroundLoops _loops = new(connection.Time, connection.Logger);
    private readonly Signal _changed = new(connection.Time);

    // Guards _ring.
    private readonly Lock _gate = new();
    private KeyRing _ring = new();

    /// <summary>The present keys.</summary>
    public KeyRing Ring
    {
        get
        {
            lock (_gate)
            {
                return _ring;
            }
        }
    }

    /// <summary>Waits until the cluster answers, and starts to follow its records. Returns the reader's name.</summary>
    /// <exception cref="SecretException">The private key is not a reader's.</exception>
    /// <exception cref="EtcdException">The cluster refused the request.</exception>
    public async Task<string> StartAsync(CancellationToken cancellation)
    {
        var records = await WaitForClusterAsync(cancellation).ConfigureAwait(false);
        var reader = records.RequireReader(privateKey).Name;
        Change(ring => ring.With(records, privateKey));
        _ = _loops.Start("follow the keys", FollowAsync);
        _ = _loops.Start("repair the keys", stop => RepairAsync($"kms.{reader}", stop));
        return reader;
    }

    /// <summary>Returns the key of a secret, or null if the plug-in cannot get it.</summary>
    /// <param name="id">The ID of the key.</param>
    /// <param name="copy">The encrypted copy of the key that is stored with the secret.</param>
    /// <param name="cancellation">Cancels the read.</param>
    /// <exception cref="EtcdException">The cluster is needed, and did not answer.</exception>
    public async Task<KmsKey?> FindAsync(string id, string copy, CancellationToken cancellation)
    {
        if (Ring.Keys.TryGetValue(id, out var key))
        {
            return key;
        }

        key = KmsKey.Open(id, copy, privateKey);
        if (key is null)
        {
            // The copy can be older than this reader, and the watch can be behind.
            var records = await KmsRecords.ReadAsync(connection, cancellation).ConfigureAwait(false);
            key = records.Keys.TryGetValue(id, out var stored) ? KmsKey.Open(id, stored, privateKey) : null;
        }

        var problem = $"A secret needs the key {id}, which the plug-in cannot get. See `sampan kms status`.";
        Change(ring => key is null ? ring with { Problem = ring.Problem ?? problem } : ring.With(key));
        return key;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _loops.DisposeAsync();

    private async Task<KmsRecords> WaitForClusterAsync(CancellationToken cancellation)
    {
        var delay = new RetryDelay(connection.Time);
        string? reported = null;
        while (true)
        {
            try
            {
                return await KmsRecords.ReadAsync(connection, cancellation).ConfigureAwait(false);
            }
            catch (EtcdException exception) when (exception.IsRetryable)
            {
                if (!string.Equals(reported, exception.Message, StringComparison.Ordinal))
                {
                    reported = exception.Message;
                    Log.WaitsForCluster(connection.Logger, reported);
                }

                await delay.WaitAsync(cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        var cache = new KeyRangeCache(connection, KmsRecords.RangeOf(connection));
        await using (cache.ConfigureAwait(false))
        {
            while (true)
            {
                var records = new KmsRecords(connection, (await cache.ReadNextAsync(stop).ConfigureAwait(false)).Keys);
                Change(ring => ring.With(records, privateKey));
            }
        }
    }

    // After a failed write, BackgroundLoops starts this loop again.
    private async Task RepairAsync(string alarm, CancellationToken stop)
    {
        var alarms = new ClusterAlarms(connection);
        while (true)
        {
            var ring = Ring;
            await WriteBackAsync(ring, stop).ConfigureAwait(false);
            await (ring.Problem is { } problem
                ? alarms.RaiseAsync(alarm, problem, cancellation: stop)
                : alarms.EndAsync(alarm, cancellation: stop)).ConfigureAwait(false);
            await _changed.WaitAsync(stop).ConfigureAwait(false);
        }
    }

    private async Task WriteBackAsync(KeyRing ring, CancellationToken stop)
    {
        // A cluster that does not know this reader can be another cluster at the same address.
        if (ring.Records is not { } records || records.FindReader(privateKey) is null)
        {
            return;
        }

        foreach (var key in ring.Keys.Values.Where(key => !records.Keys.ContainsKey(key.Id)))
        {
            // The key keeps its readers, because the restore can have brought back a reader that was removed.
            var change = new EtcdTransaction().Put(records.PathOfKey(key.Id), key.Sealed, revision: 0);
            if (ring.IsAhead && string.Equals(key.Id, ring.Current?.Id, StringComparison.Ordinal))
            {
                change.Put(records.PathOfCurrent, key.Id, records.RevisionOf(records.PathOfCurrent));
            }

            // If another client was faster, its change wakes this loop again.
            if ((await connection.WriteAsync(change, stop).ConfigureAwait(false)).IsApplied)
            {
                Log.KeyWrittenBack(connection.Logger, key.Id);
            }
        }
    }

    private void Change(Func<KeyRing, KeyRing> change)
    {
        KeyRing before, after;
        lock (_gate)
        {
            before = _ring;
            after = _ring = change(before);
        }

        if (after.Current is { } key && !string.Equals(key.Id, before.Current?.Id, StringComparison.Ordinal))
        {
            Log.KeyIsCurrent(connection.Logger, key.Id);
        }

        if (after.Problem is { } problem && !string.Equals(problem, before.Problem, StringComparison.Ordinal))
        {
            Log.KeyProblem(connection.Logger, problem);
        }

        _changed.Set();
    }
}
