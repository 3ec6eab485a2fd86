using System.Security.Cryptography;
using Sampan.Connections;
using Sampan.Earlier;
using Sampan.MultiRaft.Abstractions;
using Sampan.Quotas;

namespace Sampan.Limits.Counts;

/// <summary>
/// Writes the <see cref="OverflowMarker"/> when the etcd keys have enough partitions. No request waits for this: until
/// the marker exists, new partitions get etcd keys.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="table">What the instance knows.</param>
/// <param name="gate">Guards the table and the rule.</param>
/// <param name="rule">Returns the present rule.</param>
internal sealed class QuotaOverflow(QuotaCluster cluster, CountTable table, Lock gate, Func<CountRule> rule)
{
    // During each round trip before the marker, every waiting request can add an etcd key.
    private const int ConcurrentWritesMax = 50;

    // Each round reads all records, and each permit can start one.
    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(2);

    private readonly Signal _changed = new(cluster.Time);

    // The lock guards it: the marker for which a round has succeeded.
    private OverflowMarker? _prepared;

    /// <summary>Starts a round if the table needs one. The caller holds the lock.</summary>
    public void Notice()
    {
        var marker = table.FindMarker(cluster.Clock.Now);
        var isNeeded = marker is null ? table.Partitions >= table.FindCapacity(rule()) : marker != _prepared;
        if (isNeeded)
        {
            _changed.Set();
        }
    }

    /// <summary>Notes that a request was denied, and starts rounds until the permission is back.</summary>
    public void NoticeDenial(RaftException denial)
    {
        Report(KeyValuesFailure.Of(denial));
        _changed.Set();
    }

    /// <summary>Runs the rounds until it is canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            var isDone = await TryRoundAsync(stop).ConfigureAwait(false);
            await Task.Delay(isDone ? _pause : _retryDelay, cluster.Time, stop).ConfigureAwait(false);
            if (isDone)
            {
                await _changed.WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }

    private async Task<bool> TryRoundAsync(CancellationToken stop)
    {
        if (PlanRound() is not { } round)
        {
            return true;
        }

        if (!await CheckKeyValuesAsync(stop).ConfigureAwait(false))
        {
            return false;
        }

        try
        {
            await ReserveAsync(round, stop).ConfigureAwait(false);
            if (round.Creation is { } creation)
            {
                await cluster.Connection.CommitAsync(creation, stop).ConfigureAwait(false);
            }
        }
        catch (EtcdException exception) when (exception.IsRetryable)
        {
            return false;
        }

        lock (gate)
        {
            _prepared = round.Marker;
        }

        return true;
    }

    private Round? PlanRound()
    {
        lock (gate)
        {
            var now = cluster.Clock.Now;
            var capacity = table.FindCapacity(rule());
            var reserve = rule().Reserve;
            if (table.FindMarker(now) is { } stored)
            {
                var isDone = stored == _prepared && table.KeyValuesFailure is null;
                return isDone ? null : new Round(stored, capacity, stored.End + reserve, Creation: null);
            }

            if (table.CountActive(now) < capacity)
            {
                table.KeyValuesFailure = null;
                return null;
            }

            var generation = RandomNumberGenerator.GetHexString(OverflowMarker.GenerationLength, lowercase: true);
            var marker = new OverflowMarker(generation, rule().EndOf(now) + reserve);
            var creation = new EtcdTransaction().Put(table.Keys.Overflow, marker.ToJson(), table.MarkerRevision);
            return new Round(marker, capacity, marker.End + reserve, creation);
        }
    }

    private async Task<bool> CheckKeyValuesAsync(CancellationToken stop)
    {
        try
        {
            await cluster.KeyValues.CheckAsync(cluster.Prefix, stop).ConfigureAwait(false);
        }
        catch (RaftException failure)
        {
            Report(KeyValuesFailure.Of(failure));
            return false;
        }

        Report(failure: null);
        return true;
    }

    private void Report(KeyValuesFailure? failure)
    {
        lock (gate)
        {
            if (failure is not null && table.KeyValuesFailure is null)
            {
                Log.NoKeyValues(cluster.Logger, cluster.Name, failure.Reason);
            }

            table.KeyValuesFailure = failure;
        }
    }

    // Several instances can do this at once. Each skips what the others have written.
    private async Task ReserveAsync(Round round, CancellationToken stop)
    {
        var groups = Enumerable.Range(0, round.Places).Chunk(ReservedPlaces.GroupSize);
        foreach (var some in groups.Chunk(ConcurrentWritesMax))
        {
            List<EtcdTransaction> reservations;
            lock (gate)
            {
                var now = cluster.Clock.Now;
                reservations =
                [
                    .. some.Select(numbers => ReservedPlaces.Plan(table, numbers, round.PlacesEnd, now))
                        .OfType<EtcdTransaction>(),
                ];
            }

            await Task.WhenAll(reservations.Select(WriteAsync)).ConfigureAwait(false);
        }

        async Task WriteAsync(EtcdTransaction reservation) =>
            await cluster.Connection.CommitAsync(reservation, stop).ConfigureAwait(false);
    }

    private sealed record Round(OverflowMarker Marker, int Places, long PlacesEnd, EtcdTransaction? Creation);
}
