using System.Collections.Immutable;
using Grpc.Core;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;
using Sampan.Running;

namespace Sampan.Sagas.Tests.Fixture;

/// <summary>The keys of a cluster in memory, without a network.</summary>
internal sealed class MemoryCluster : ISagaCluster
{
    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, KeyValue> _keys = new(StringComparer.Ordinal);
    private long _revision = 1;
    private long _lease;

    /// <summary>Whether a request gets no answer; it can take effect nevertheless.</summary>
    public Func<EtcdTransaction, (bool IsLost, bool HasEffect)> Fault { get; set; } = _ => default;

    /// <summary>Is called for each read.</summary>
    public Action OnRead { get; set; } = () => { };

    public IReadOnlyList<string> Keys
    {
        get
        {
            lock (_gate)
            {
                return [.. _keys.Keys];
            }
        }
    }

    public string? Find(string key)
    {
        lock (_gate)
        {
            return _keys.GetValueOrDefault(key)?.Value.ToStringUtf8();
        }
    }

    public void Delete(string key)
    {
        lock (_gate)
        {
            _keys.Remove(key);
        }
    }

    public Task<EtcdKeys> ReadAsync(EtcdRange range, CancellationToken stop)
    {
        OnRead();
        lock (_gate)
        {
            return Task.FromResult(KeysOf(_keys.Values.Where(key => range.IsPrefix
                ? key.Key.ToStringUtf8().StartsWith(range.Text, StringComparison.Ordinal)
                : string.Equals(key.Key.ToStringUtf8(), range.Text, StringComparison.Ordinal))));
        }
    }

    public Task<EtcdTransactionResult> WriteAsync(EtcdTransaction transaction, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var (isLost, hasEffect) = Fault(transaction);
        lock (_gate)
        {
            var result = isLost && !hasEffect ? null : Execute(transaction.Request);
            return isLost || result is null
                ? Task.FromException<EtcdTransactionResult>(new EtcdException("no answer", StatusCode.Unavailable))
                : Task.FromResult(result);
        }
    }

    public Task<long> GrantLeaseAsync(TimeSpan ttl, CancellationToken stop) =>
        Task.FromResult(Interlocked.Increment(ref _lease));

    private EtcdTransactionResult Execute(TxnRequest request)
    {
        var isEqual = request.Compare.All(compare =>
            compare.ModRevision == (_keys.GetValueOrDefault(compare.Key.ToStringUtf8())?.ModRevision ?? 0));
        if (!isEqual)
        {
            return new EtcdTransactionResult(
                isApplied: false,
                KeysOf(request.Failure.Select(read => _keys.GetValueOrDefault(read.RequestRange.Key.ToStringUtf8()))
                    .OfType<KeyValue>()),
                attempts: 1);
        }

        _revision++;
        foreach (var change in request.Success)
        {
            if (change.RequestPut is { } put)
            {
                _keys[put.Key.ToStringUtf8()] = new KeyValue
                {
                    Key = put.Key,
                    Value = put.Value,
                    Lease = put.Lease,
                    ModRevision = _revision,
                };
            }
            else
            {
                var (first, end) = (change.RequestDeleteRange.Key.ToStringUtf8(),
                    change.RequestDeleteRange.RangeEnd.ToStringUtf8());
                foreach (var key in _keys.Keys.Where(key => string.Equals(key, first, StringComparison.Ordinal)
                    || (string.CompareOrdinal(key, first) > 0 && string.CompareOrdinal(key, end) < 0)).ToArray())
                {
                    _keys.Remove(key);
                }
            }
        }

        return new EtcdTransactionResult(isApplied: true, KeysOf([]), attempts: 1);
    }

    private EtcdKeys KeysOf(IEnumerable<KeyValue> keys) => new(
        _revision,
        keys.Select(key => new EtcdKeyValue(key)).ToImmutableDictionary(key => key.Key, StringComparer.Ordinal));
}
