using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using Sampan.Connections;
using Sampan.Quotas;

namespace Sampan.Limits;

/// <summary>Keeps the last valid rule of an application in the cluster.</summary>
internal sealed class StoredRule(QuotaCluster cluster, string application)
{
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(5);

    private readonly string _key = cluster.Keys.Rules + application;
    private readonly Signal _changed = new(cluster.Time);

    // Guards the field below.
    private readonly Lock _gate = new();
    private QuotaOptions? _rule;

    /// <summary>Returns the stored rule; null if there is none, or if the cluster does not answer.</summary>
    public async Task<QuotaOptions?> FindAsync(CancellationToken cancellation)
    {
        try
        {
            var keys = await cluster.Connection.ReadAsync(EtcdRange.Key(_key), cancellation).ConfigureAwait(false);
            var settings = (RuleRecord.Read(keys.Find(_key))?.Settings ?? [with(StringComparer.Ordinal)])
                .DistinctBy(one => one.Key, StringComparer.OrdinalIgnoreCase)
                .Select(one => KeyValuePair.Create<string, string?>($"rule:{one.Key}", one.Value));
            return QuotaOptions.Read(
                new ConfigurationBuilder().AddInMemoryCollection(settings).Build().GetSection("rule"));
        }
        catch (EtcdException)
        {
            return null;
        }
        catch (OptionsValidationException)
        {
            return null;
        }
    }

    /// <summary>Stores a valid rule soon.</summary>
    public void Set(QuotaOptions rule)
    {
        lock (_gate)
        {
            _rule = rule;
        }

        _changed.Set();
    }

    /// <summary>Writes each rule until it is canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        QuotaOptions? written = null;
        while (true)
        {
            QuotaOptions? rule;
            lock (_gate)
            {
                rule = _rule;
            }

            try
            {
                if (rule is not null && rule != written)
                {
                    var record = new RuleRecord(rule.ToString(), rule.ToSettings());
                    await cluster.Connection.CommitAsync(new EtcdTransaction().Put(_key, record.ToJson()), stop)
                        .ConfigureAwait(false);
                    written = rule;
                }

                await _changed.WaitAsync(stop).ConfigureAwait(false);
            }
            catch (EtcdException exception) when (exception.IsRetryable)
            {
                await Task.Delay(_retryDelay, cluster.Time, stop).ConfigureAwait(false);
            }
        }
    }
}
