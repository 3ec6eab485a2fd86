using Sampan.Composition;
using Sampan.Health;
using Sampan.Placement;
using Sampan.Placement.Schedulers;

namespace Sampan.Regions.Agents;

/// <summary>
/// Measures how busy all stores are, while this store leads the placement group of a cluster with several regions.
/// </summary>
internal sealed class UsageMeter(StoreHost host, RegionReplicas replicas)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(10);

    private Dictionary<ulong, UsageCounters> _counters = [];
    private long _askedAt;

    /// <summary>The latest measurement. Any thread.</summary>
    public ClusterUsage Usage { get; private set; } = ClusterUsage.Unknown;

    /// <summary>Declares the job that measures.</summary>
    public StoreJob DeclareJob() => StoreJob.Every(_interval, "measure the usage of the stores", MeasureAsync);

    private async Task MeasureAsync(CancellationToken stopping)
    {
        var state = replicas.State;
        var hasChoice = state.Regions.Values.Count(region => region.Report?.Keys is not null) > 1;
        var isNeeded = hasChoice && host.StatusOf(RegionNumber.Placement) is { IsLeader: true };
        var stores = state.Stores.Where(store => isNeeded && !store.Value.IsRemoved).Select(store => store.Key);
        var now = host.Time.GetTimestamp();
        var elapsed = host.Time.GetElapsedTime(_askedAt, now);
        var answers = await host.Questions.AskAsync(stores, Question.Usage, [], stopping).ConfigureAwait(false);

        var counters = new Dictionary<ulong, UsageCounters>();
        var measured = new Dictionary<ulong, StoreUsage>();
        foreach (var (store, answer) in answers)
        {
            if (UsageCounters.TryDecode(answer) is not { } present)
            {
                continue;
            }

            counters[store] = present;
            if (_counters.TryGetValue(store, out var before) && present.UsageSince(before, elapsed) is { } usage)
            {
                measured[store] = usage;
            }
        }

        _counters = counters;
        _askedAt = now;
        Usage = Usage.After(measured, state, host.Time.GetUtcNow());
    }
}
