using System.Collections.Immutable;
using Google.Protobuf.Collections;
using Grpc.Core;
using Sampan.Connections;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;
using Sampan.Watches;

namespace Sampan;

/// <summary>
/// Follows the keys of a range. After a compaction, a restored backup or an outage it reads the range again and reports
/// the differences, so deletions are never missed.
/// </summary>
/// <remarks>
/// <code>
/// await using var cache = new KeyRangeCache(connection, EtcdRange.Prefix("/myapp/"));
/// while (true)
/// {
///     EtcdUpdate update = await cache.ReadNextAsync(stop);
/// }
/// </code>
/// One caller at a time reads. Until it continues, further changes wait in the cluster and not in memory.
/// </remarks>
public sealed class KeyRangeCache : IAsyncDisposable
{
    private readonly EtcdConnection _connection;
    private readonly EtcdRange _range;
    private readonly RetryDelay _delay;

    // Guards _failure, which other threads read.
    private readonly Lock _gate = new();
    private EtcdException? _failure;
    private EtcdKeys? _keys;
    private EndpointWatch? _watch;

    /// <summary>Creates a cache. The first <see cref="ReadNextAsync"/> reads the range.</summary>
    public KeyRangeCache(EtcdConnection connection, EtcdRange range) =>
        (_connection, _range, _delay) = (connection, range, new RetryDelay(connection.Time));

    /// <summary>Why the keys may be out of date; null while they are followed.</summary>
    public EtcdException? Failure
    {
        get
        {
            lock (_gate)
            {
                return _failure;
            }
        }
    }

    /// <summary>
    /// Returns the range at the first call, and then waits for changes. While the cluster does not answer, it continues
    /// to wait, and <see cref="Failure"/> says why.
    /// </summary>
    public async Task<EtcdUpdate> ReadNextAsync(CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                var update = _watch is null
                    ? await OpenAsync(cancellation).ConfigureAwait(false)
                    : await FollowAsync(_watch, cancellation).ConfigureAwait(false);
                if (update is not null)
                {
                    return update;
                }
            }
            catch (RpcException exception)
            {
                // A member has stopped, or the stream was canceled. Reading continues at the next member.
                await CloseAsync().ConfigureAwait(false);
                cancellation.ThrowIfCancellationRequested();
                SetFailure(new EtcdException(CallFailure.ReasonOf(exception), exception.StatusCode, exception));
                await _delay.WaitAsync(cancellation).ConfigureAwait(false);
            }
            catch (EtcdException exception)
            {
                SetFailure(exception);
                await _delay.WaitAsync(cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Ends the watch, and forgets the keys: a further read would return the whole range again.</summary>
    public ValueTask DisposeAsync()
    {
        _keys = null;
        return CloseAsync();
    }

    private async Task<EtcdUpdate?> OpenAsync(CancellationToken cancellation)
    {
        var before = _keys;
        var keys = before is not null && await IsCurrentHistoryAsync(before, cancellation).ConfigureAwait(false)
            ? before
            : await _connection.ReadAsync(_range, CallLimits.Once, cancellation).ConfigureAwait(false);
        _watch = await EndpointWatch.OpenAsync(
            _connection, _connection.Endpoints.Current, _range, keys.Revision + 1, cancellation).ConfigureAwait(false);

        // Only now, so that a failure before this line loses no difference.
        _keys = keys;
        SetFailure(null);
        return keys == before
            ? null
            : new EtcdUpdate(keys, Differences.Between(before, keys), isReadAgain: before is not null);
    }

    private async Task<EtcdUpdate?> FollowAsync(EndpointWatch watch, CancellationToken cancellation)
    {
        var response = await watch.ReadAsync(cancellation).ConfigureAwait(false);
        if (response.Canceled)
        {
            await CloseAsync().ConfigureAwait(false);
            return response.CompactRevision > 0
                ? null
                : throw new EtcdException(response.CancelReason, StatusCode.PermissionDenied);
        }

        _delay.Reset();
        return response.Events.Count > 0 && _keys is { } keys ? Apply(keys, response.Events) : null;
    }

    private EtcdUpdate? Apply(EtcdKeys keys, RepeatedField<Event> events)
    {
        var all = keys.Map.ToBuilder();
        var changes = new List<EtcdChange>();
        foreach (var change in events.Where(change => change.Kv.ModRevision > keys.Revision))
        {
            var key = KeyNames.Decode(change.Kv.Key);
            var before = all.GetValueOrDefault(key);
            var now = change.Type == Event.Types.EventType.Put
                ? new EtcdKeyValue(change.Kv, _connection.Warnings)
                : null;
            changes.Add(new EtcdChange(before, now, key));
            if (now is null)
            {
                all.Remove(key);
            }
            else
            {
                all[key] = now;
            }
        }

        // The revision is that of the last event: before etcd 3.4.25, the header can be ahead of the events.
        _keys = new EtcdKeys(Math.Max(keys.Revision, events[^1].Kv.ModRevision), all.ToImmutable());
        return changes.Count > 0 ? new EtcdUpdate(_keys, changes) : null;
    }

    // Whether the cluster still has the history that led to these keys. Otherwise a watch would miss changes: the
    // history was compacted, or the cluster was restored from a backup and has other changes with the same revisions.
    private async Task<bool> IsCurrentHistoryAsync(EtcdKeys keys, CancellationToken cancellation)
    {
        var request = new RangeRequest
        {
            Key = _range.Begin,
            RangeEnd = _range.End,
            Revision = keys.Revision,
            SortTarget = RangeRequest.Types.SortTarget.Mod,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Limit = 1,
        };
        try
        {
            var response = await _connection.CallAsync(
                EtcdMethods.Range, request, CallLimits.Once, cancellation).ConfigureAwait(false);
            var newest = response.Kvs.Select(key => new EtcdKeyValue(key)).FirstOrDefault();
            return response.Count == keys.All.Count
                && (newest is null || newest.IsSameAs(keys.Find(newest.Key)));
        }
        catch (EtcdException exception) when (exception.Code == StatusCode.OutOfRange)
        {
            return false;
        }
    }

    private async ValueTask CloseAsync()
    {
        if (_watch is { } watch)
        {
            _watch = null;
            await watch.DisposeAsync().ConfigureAwait(false);
        }
    }

    private void SetFailure(EtcdException? failure)
    {
        EtcdException? before;
        lock (_gate)
        {
            (before, _failure) = (_failure, failure);
        }

        if (failure is not null && before is null)
        {
            Log.RangeOutdated(_connection.Logger, _range, failure.Message);
        }
        else if (failure is null && before is not null)
        {
            Log.RangeCurrent(_connection.Logger, _range, _keys?.Revision ?? 0);
        }
    }
}
