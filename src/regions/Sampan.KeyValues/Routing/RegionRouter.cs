using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Protocol;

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

    /// <summary>The writes of this client that were canceled or have timed out.</summary>
    public UnsettledWrites Unsettled => _batching.Unsettled;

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
    /// <param name="range">A range that begins with the key. If only its beginning moves, the result says so.</param>
    /// <param name="writeBegin">When the write began, if the request is a part of one. They share the time.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RegionResult> SendAsync<TRequest>(
        ReadOnlyMemory<byte> key,
        TRequest request,
        Func<RegionClient, TRequest, CancellationToken, ValueTask<RegionResult>> send,
        ReadConsistency consistency,
        CancellationToken cancellation,
        KeyRange? range = null,
        long? writeBegin = null)
    {
        var region = Find(key.Span) ?? await ReadOwnerAsync(key, consistency, cancellation).ConfigureAwait(false)
            ?? RegionNumber.ToGroup(RegionNumber.First);
        var begin = _time.GetTimestamp();
        for (var delay = TimeSpan.Zero; ; delay = Next(delay))
        {
            try
            {
                var result = await send(ClientOf(region), request, cancellation).ConfigureAwait(false);
                if (result.Status != RegionStatus.NotHere || result.Region is not { } report)
                {
                    return result;
                }

                if (report.Serves(key.Span) || (range is { } keys && IsCut(keys, region, report)))
                {
                    Learn(new RegionRoute(region, report.Range, report.Version));
                    return result;
                }

                if (result.Intent?.Key is { } busy)
                {
                    RequireTime(writeBegin ?? begin, busy);
                }

                await WaitAsync(key, begin, delay, cancellation, writeBegin).ConfigureAwait(false);
                region = await FindNextAsync(key, region, report, consistency, cancellation).ConfigureAwait(false);
            }
            catch (RaftException exception) when (exception.Outcome == RequestOutcome.NotApplied
                && exception is { Code: RaftErrorCode.UnknownGroup, IsFinal: true })
            {
                // The region was lost with its majority or by a restore, and others have its keys now.
                await WaitAsync(key, begin, delay, cancellation, writeBegin).ConfigureAwait(false);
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

    /// <summary>Sends a write to one region. The result is <c>NotHere</c> if its keys are in several.</summary>
    public ValueTask<RegionResult> WriteAsync(
        WriteOperation[] writes, CancellationToken cancellation, long? writeBegin = null) =>
        Unsettled.SettleAsync(writes, cancellation) is { IsCompletedSuccessfully: false } settling
            ? SendAfterAsync(settling, writes, writeBegin, cancellation)
            : SendAsync(writes, writeBegin, cancellation);

    /// <summary>Sends a step to one region. The result is <c>NotHere</c> if its keys are in several.</summary>
    public ValueTask<RegionResult> SendAsync(
        TransactionStep step, long? writeBegin = null, CancellationToken cancellation = default) =>
        SendAsync(
            step.FirstKey,
            (Bytes: step.Encode(), step.Command),
            static (region, encoded, ended) => region.StepAsync(encoded.Bytes, encoded.Command, ended),
            ReadConsistency.Linearizable,
            cancellation,
            step.Operations is [{ ReadsRange: true } first, ..] ? first.Keys : null,
            writeBegin);

    /// <inheritdoc cref="RegionBatches.TryDefer"/>
    public bool TryDefer(TransactionStep step) =>
        Find(step.FirstKey.Span) is { } known && ClientOf(known).TryDefer(step);

    /// <summary>
    /// Returns the positions of the keys of each region, as far as it is known. After <c>NotHere</c>, more is known.
    /// </summary>
    public List<List<int>> Divide<T>(IReadOnlyList<T> items, Func<T, ReadOnlyMemory<byte>> keyOf)
    {
        var (regions, parts) = (new List<ulong>(2), new List<List<int>>(2));
        lock (_gate)
        {
            for (var i = 0; i < items.Count; i++)
            {
                var region = _table.Find(keyOf(items[i]).Span)?.Value ?? 0;
                if (regions.IndexOf(region) is >= 0 and var known)
                {
                    parts[known].Add(i);
                    continue;
                }

                regions.Add(region);
                parts.Add([i]);
            }
        }

        return parts;
    }

    /// <inheritdoc cref="RegionTable.Cut"/>
    public List<KeyRange> Cut(in KeyRange range)
    {
        lock (_gate)
        {
            return _table.Cut(range);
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

    /// <summary>Throws a <see cref="RaftException"/> if a request has waited too long for a key with intents.</summary>
    public void RequireTime(long begin, ReadOnlyMemory<byte> key)
    {
        if (HasUsed(begin, share: 1))
        {
            throw RefuseBusy(key);
        }
    }

    /// <summary>Whether a request has used this part of its time.</summary>
    public bool HasUsed(long begin, double share) => _time.GetElapsedTime(begin) >= _requestTimeout * share;

    /// <summary>Returns the failure of a request that has waited too long for a key.</summary>
    public RaftException RefuseBusy(ReadOnlyMemory<byte> key) => new(
        RaftErrorCode.TimedOut,
        RequestOutcome.NotApplied,
        $"The key \"{KeyText.Of(key.Span)}\" was not free within {_requestTimeout}: too many writes across regions use "
        + "it, or one of them waits for a region that is unavailable.");

    /// <summary>Returns the delay before the attempt that follows one with this delay.</summary>
    public static TimeSpan Next(TimeSpan delay) => Backoff.Next(delay, _shortestDelay, _longestDelay);

    /// <summary>Waits for keys that move. Throws a <see cref="RaftException"/> after the time limit.</summary>
    /// <remarks>The limit counts from <paramref name="writeBegin"/>, or else from <paramref name="begin"/>.</remarks>
    public Task WaitAsync(
        ReadOnlyMemory<byte> key, long begin, TimeSpan delay, CancellationToken cancellation, long? writeBegin = null)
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

        if (_time.GetElapsedTime(writeBegin ?? begin) <= _requestTimeout)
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

    private async ValueTask<RegionResult> SendAfterAsync(
        Task settling, WriteOperation[] writes, long? writeBegin, CancellationToken cancellation)
    {
        await settling.ConfigureAwait(false);
        return await SendAsync(writes, writeBegin, cancellation).ConfigureAwait(false);
    }

    private ValueTask<RegionResult> SendAsync(
        WriteOperation[] writes, long? writeBegin, CancellationToken cancellation) =>
        Array.Exists(writes, static write => write.NeedsStep)
            ? SendAsync(
                new TransactionStep(TransactionStepKind.Write, id: 0) { Operations = writes }, writeBegin, cancellation)
            : SendAsync(
                writes[0].Key,
                writes,
                static (region, all, ended) => region.WriteAsync(all, ended),
                ReadConsistency.Linearizable,
                cancellation,
                writeBegin: writeBegin);

    // A region that only delays a request reports a move to itself.
    private static bool IsCut(in KeyRange range, GroupId region, in RegionReport report) =>
        report.Move is { } move && move.Target != region && move.Chunk.Contains(range.Start.Span)
        && range.EndsAfter(move.Chunk);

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
        lock (_gate)
        {
            // Routes are cut to the user's permissions. After a new permission, their versions are still the same.
            var isDue = _renewedAt is not { } last || _time.GetElapsedTime(last) > _renewalDelay;
            if (isDue && _table.Count > 0 && _table.Find(key.Span) is null)
            {
                _renewedAt = _time.GetTimestamp();
                Renew();
            }

            return _table.Find(key.Span);
        }
    }

    private async Task ReadRoutesAsync(ReadConsistency consistency, CancellationToken cancellation)
    {
        var all = await _directory.ReadRoutesAsync(wantsAll: false, consistency, cancellation).ConfigureAwait(false);
        foreach (var known in all)
        {
            Learn(known);
        }
    }

    /// <summary>Returns the client of a region.</summary>
    public RegionClient ClientOf(GroupId region) => _clients.GetOrAdd(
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
