using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.Routing;
using Sampan.Regions.Machine.Writes;

namespace Sampan.Routing;

/// <summary>
/// Sends each request to the region that serves its keys. A region that does not serve them says so, and the request
/// goes to the next one. Any thread.
/// </summary>
internal sealed class RegionRouter
{
    // Keys that move are served again after some milliseconds.
    private static readonly TimeSpan _shortestDelay = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan _longestDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan _renewalDelay = TimeSpan.FromSeconds(1);

    private readonly IRegionDirectory _directory;
    private readonly TimeSpan _requestTimeout;
    private readonly TimeProvider _time;
    private readonly ClientBatching _batching;
    private readonly ConcurrentDictionary<GroupId, RegionClient> _clients = new();

    // Guards the table, and the latest reads of routes.
    private readonly Lock _gate = new();
    private readonly Dictionary<ReadConsistency, Task> _reads = [];
    private RegionTable _table = new();
    private Task _renewal = Task.CompletedTask;
    private long? _renewedAt;

    /// <summary>A router that knows no region yet.</summary>
    public RegionRouter(IRegionDirectory directory, TimeSpan requestTimeout, TimeProvider time)
    {
        _directory = directory;
        _requestTimeout = requestTimeout;
        _time = time;
        _batching = new ClientBatching(directory, time);
    }

    /// <summary>
    /// Sends a request until a region serves the key, and returns its result. It is <c>NotHere</c> if the region has
    /// only a part of the keys. Throws a <see cref="RaftException"/> if no region serves the key within the time that
    /// requests may take.
    /// </summary>
    /// <param name="key">The first key of the request.</param>
    /// <param name="request">The request, which is passed to each attempt.</param>
    /// <param name="send">Sends the request to a region. It may be called again after <c>NotHere</c> only.</param>
    /// <param name="consistency">How routes are read. A local read must not need a majority for them.</param>
    /// <param name="cancellation">Ends the wait, not the request.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RegionResult> SendAsync<TRequest>(
        ReadOnlyMemory<byte> key,
        TRequest request,
        Func<RegionClient, TRequest, CancellationToken, ValueTask<RegionResult>> send,
        ReadConsistency consistency,
        CancellationToken cancellation)
    {
        var region = Find(key.Span) ?? await ReadOwnerAsync(key, consistency, cancellation).ConfigureAwait(false)
            ?? RegionNumber.ToGroup(RegionNumber.First);
        var begin = _time.GetTimestamp();
        for (var delay = TimeSpan.Zero; ; delay = Next(delay))
        {
            try
            {
                var result = await send(ClientOf(region), request, cancellation).ConfigureAwait(false);
                if (result.Status != RegionStatus.NotHere || result.Region is not { } report
                    || (report.Serves(key.Span) && report.Move is null))
                {
                    return result;
                }

                await WaitAsync(key, begin, delay, cancellation).ConfigureAwait(false);
                region = await FindNextAsync(key, region, report, consistency, cancellation).ConfigureAwait(false);
            }
            catch (RaftException exception) when (exception.Outcome == RequestOutcome.NotApplied
                && exception is { Code: RaftErrorCode.UnknownGroup, IsFinal: true })
            {
                // The region was lost with its majority or by a restore, and others have its keys now.
                await WaitAsync(key, begin, delay, cancellation).ConfigureAwait(false);
                region = await ReadOwnerAsync(key, consistency, cancellation).ConfigureAwait(false) ?? region;
            }
            catch (RaftException exception)
                when (exception is { Code: RaftErrorCode.TimedOut, InnerException: not null })
            {
                Renew();
                throw new RaftException(
                    exception.Code,
                    exception.Outcome,
                    $"Region {RegionNumber.Of(region)}, which has the key, is unavailable: {exception.Message}",
                    exception);
            }
        }
    }

    /// <summary>
    /// Sends a write. The result is <c>NotHere</c> if its keys are in different regions, and no rule keeps them
    /// together. Keys that a rule keeps together are divided only while they move, in several chunks, so the write
    /// waits for them.
    /// </summary>
    public ValueTask<RegionResult> WriteAsync(WriteOperation[] writes, CancellationToken cancellation) =>
        writes.Length == 1 ? SendAsync(writes, cancellation) : WriteSeveralAsync(writes, cancellation);

    private ValueTask<RegionResult> SendAsync(WriteOperation[] writes, CancellationToken cancellation) => SendAsync(
        writes[0].Key,
        writes,
        static (region, all, ended) => region.WriteAsync(all, ended),
        ReadConsistency.Linearizable,
        cancellation);

    private async ValueTask<RegionResult> WriteSeveralAsync(WriteOperation[] writes, CancellationToken cancellation)
    {
        var begin = _time.GetTimestamp();
        for (var delay = _shortestDelay; ; delay = Next(delay))
        {
            var result = await SendAsync(writes, cancellation).ConfigureAwait(false);
            if (result.Status != RegionStatus.NotHere)
            {
                return result;
            }

            var (first, last) = RegionFormat.KeysOf(writes);
            if (!await _directory.AreKeptTogetherAsync(first, last, cancellation).ConfigureAwait(false))
            {
                return result;
            }

            await WaitAsync(writes[0].Key, begin, delay, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Adds what is known of a region.</summary>
    public void Learn(in RegionRoute region)
    {
        lock (_gate)
        {
            _table.Add(region);
        }
    }

    private static TimeSpan Next(TimeSpan delay) =>
        delay == TimeSpan.Zero ? _shortestDelay : delay * 2 < _longestDelay ? delay * 2 : _longestDelay;

    private Task WaitAsync(ReadOnlyMemory<byte> key, long begin, TimeSpan delay, CancellationToken cancellation)
    {
        lock (_gate)
        {
            // Moves end sooner, so the table may be from before a restore.
            if (_time.GetElapsedTime(Math.Max(begin, _renewedAt ?? begin)) > _renewalDelay)
            {
                _renewedAt = _time.GetTimestamp();
                Renew();
            }
        }

        if (_time.GetElapsedTime(begin) <= _requestTimeout)
        {
            return Task.Delay(delay, _time, cancellation);
        }

        Renew();
        throw new RaftException(
            RaftErrorCode.TimedOut,
            RequestOutcome.NotApplied,
            $"No region served the key \"{KeyText.Of(key.Span)}\" within {_requestTimeout}: it is moving, or its "
            + "region is unavailable.");
    }

    // A new cluster at the same addresses has other regions, whose lower versions the table would never accept.
    private void Renew()
    {
        lock (_gate)
        {
            _renewal = _renewal.IsCompleted ? RenewAsync() : _renewal;
        }
    }

    private async Task RenewAsync()
    {
        var reading = _directory.ReadRoutesAsync(wantsAll: true, ReadConsistency.Linearizable, CancellationToken.None);
        await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (reading.IsCompletedSuccessfully)
        {
            var table = new RegionTable();
            foreach (var known in await reading.ConfigureAwait(false))
            {
                table.Add(known);
            }

            lock (_gate)
            {
                _table = table;
            }
        }
    }

    // The first requests of a client share one read.
    private async ValueTask<GroupId?> ReadOwnerAsync(
        ReadOnlyMemory<byte> key, ReadConsistency consistency, CancellationToken cancellation)
    {
        Task? reading;
        lock (_gate)
        {
            if (!_reads.TryGetValue(consistency, out reading) || reading.IsCompleted)
            {
                _reads[consistency] = reading = ReadRoutesAsync(consistency, CancellationToken.None);
            }
        }

        await reading.WaitAsync(cancellation).ConfigureAwait(false);
        return Find(key.Span);
    }

    private async Task ReadRoutesAsync(ReadConsistency consistency, CancellationToken cancellation)
    {
        var all = await _directory.ReadRoutesAsync(wantsAll: false, consistency, cancellation).ConfigureAwait(false);
        foreach (var known in all)
        {
            Learn(known);
        }
    }

    private RegionClient ClientOf(GroupId region) => _clients.GetOrAdd(
        region,
        static (number, router) =>
            new RegionClient(router._directory, number, router._batching, router._requestTimeout, router._time),
        this);

    private GroupId? Find(ReadOnlySpan<byte> key)
    {
        lock (_gate)
        {
            return _table.Find(key);
        }
    }

    // The region has refused the key.
    private async ValueTask<GroupId> FindNextAsync(
        ReadOnlyMemory<byte> key,
        GroupId region,
        RegionReport report,
        ReadConsistency consistency,
        CancellationToken cancellation)
    {
        Learn(new RegionRoute(region, report.Range, report.Version));
        if (report.Move is { } move && move.Chunk.Contains(key.Span))
        {
            // The target region serves it before this one knows.
            return move.Target;
        }

        // After a recovery, the table can have a version that the region has lost.
        if (Find(key.Span) is { } other && other != region)
        {
            return other;
        }

        if (consistency != ReadConsistency.Local && report.LastTarget != default && report.LastTarget != region)
        {
            var last = await DescribeAsync(report.LastTarget, cancellation).ConfigureAwait(false);
            Learn(last);
            if (Find(key.Span) is { } target && target != region)
            {
                return target;
            }
        }

        return await ReadOwnerAsync(key, consistency, cancellation).ConfigureAwait(false) ?? region;
    }

    private async ValueTask<RegionRoute> DescribeAsync(GroupId region, CancellationToken cancellation)
    {
        var result = await ClientOf(region)
            .ReadAsync(RegionFormat.Describe(), ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
        return result.Region is { } report
            ? new RegionRoute(region, report.Range, report.Version)
            : new RegionRoute(region, Range: null, Version: 0);
    }
}
