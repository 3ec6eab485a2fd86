using Sampan.Connections;
using Sampan.Quotas;

namespace Sampan.Limits.Shares;

/// <summary>Publishes new shares while this instance holds the lock of the quota.</summary>
/// <remarks>
/// The lock only saves work. A table is written only if the one before is unchanged, so several allocators at the same
/// time do no harm.
/// </remarks>
internal sealed class ShareAllocator(QuotaCluster cluster)
{
    /// <summary>
    /// The time between two tables, for each instance, because all instances read each table. With 200 of them there is
    /// one table a second, and with three, changes are nearly immediate.
    /// </summary>
    public static readonly TimeSpan DelayPerInstance = TimeSpan.FromMilliseconds(5);

    private readonly string _tableKey = cluster.Prefix + ShareKeys.Table;
    private readonly string _reports = cluster.Prefix + ShareKeys.Instances;

    /// <summary>Waits for the lock, and adjusts the shares while this instance has it.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var delay = new RetryDelay(cluster.Time);
        while (true)
        {
            try
            {
                var handle = await cluster.Locks.Find($"quota:{cluster.Name}")
                    .TakeAsync(Timeout.InfiniteTimeSpan, stop).ConfigureAwait(false);
                if (handle is null)
                {
                    continue;
                }

                await using (handle.ConfigureAwait(false))
                {
                    Log.Allocates(cluster.Logger, cluster.Name);
                    delay.Reset();
                    using var end = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken, stop);
                    await FollowAsync(end.Token).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (!stop.IsCancellationRequested)
            {
                // The lock is lost. This instance waits for it again.
            }
            catch (EtcdException exception)
            {
                Log.Unavailable(cluster.Logger, cluster.Name, exception.Message);
                await delay.WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Adjusts the shares once, without the lock: for an instance that waits while the allocator has crashed. Returns
    /// whether a share was changed.
    /// </summary>
    /// <exception cref="EtcdException">The cluster refused a request or did not answer.</exception>
    public async Task<bool> AdjustAsync(CancellationToken cancellation)
    {
        var keys = await cluster.Connection.ReadAsync(EtcdRange.Prefix(cluster.Prefix), cancellation)
            .ConfigureAwait(false);
        return await PublishAsync(keys, cancellation).ConfigureAwait(false) is not null;
    }

    private async Task FollowAsync(CancellationToken cancellation)
    {
        var cache = new KeyRangeCache(cluster.Connection, EtcdRange.Prefix(cluster.Prefix));
        await using (cache.ConfigureAwait(false))
        {
            long published = 0;
            while (true)
            {
                var keys = (await cache.ReadNextAsync(cancellation).ConfigureAwait(false)).Keys;

                // Older states do not contain the newest table.
                if (ShareTable.Read(keys.Find(_tableKey))?.Version < published)
                {
                    continue;
                }

                if (await PublishAsync(keys, cancellation).ConfigureAwait(false) is { } next)
                {
                    published = next.Version;
                    await Task.Delay(DelayPerInstance * next.Instances, cluster.Time, cancellation)
                        .ConfigureAwait(false);
                }
            }
        }
    }

    private async Task<(long Version, int Instances)?> PublishAsync(EtcdKeys keys, CancellationToken cancellation)
    {
        var reports = new Dictionary<string, ShareReport>(StringComparer.Ordinal);
        foreach (var (key, value) in keys.All)
        {
            if (key.StartsWith(_reports, StringComparison.Ordinal) && ShareReport.Read(value) is { } report)
            {
                reports.Add(key[_reports.Length..], report);
            }
        }

        var stored = keys.Find(_tableKey);
        if (SharePlan.Next(ShareTable.Read(stored), reports, keys.Revision) is not { } table)
        {
            return null;
        }

        var result = await cluster.Connection.CommitAsync(
            new EtcdTransaction().Put(_tableKey, table.ToJson(), stored?.ModRevision ?? 0), cancellation)
            .ConfigureAwait(false);
        return result.IsApplied ? (table.Version, reports.Count) : null;
    }
}
