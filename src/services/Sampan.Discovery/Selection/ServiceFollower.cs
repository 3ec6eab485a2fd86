using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Sampan.Balancing;
using Sampan.Base;
using Sampan.Registry;

namespace Sampan.Selection;

/// <summary>Follows the instances of a service, and selects those that get requests.</summary>
internal sealed class ServiceFollower : IAsyncDisposable
{
    // An election takes a second or two. After this time, the request fails with the reason, and does not wait longer.
    private static readonly TimeSpan _firstReadTimeout = TimeSpan.FromSeconds(5);

    // A name that the saved registry lacks is probably no service, so its requests do not wait that long.
    private static readonly TimeSpan _otherNameTimeout = TimeSpan.FromSeconds(1);

    // After a new list, further changes are collected for this time. So the work for a service with 10,000 instances
    // stays small when they change all the time, and changes are used 50 ms later at most.
    private static readonly TimeSpan _pausePerInstance = TimeSpan.FromMicroseconds(5);

    private readonly string _service;
    private readonly string? _zone;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly string _prefix;
    private readonly RegistryKeys _keys;
    private readonly Func<string, CancellationToken, Task<bool>> _isInDns;
    private readonly KeyRangeCache _records;
    private readonly KeyRangeCache _disabled;
    private readonly ServiceCalls _calls;
    private readonly TaskCompletionSource _hasRead = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Gets the saved instances, or none for a name in DNS, when a request has waited for the cluster in vain.
    private readonly TaskCompletionSource<InstanceTable> _fallback =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards the next field, which other threads read. Only the loop writes it.
    private readonly Lock _gate = new();
    private InstanceList _current;
    private CancellationTokenSource _replaced = new();
    private InstanceTable _table = new();

    public ServiceFollower(
        EtcdConnection connection, string service, SampanDiscoveryOptions options, TimeProvider time, ILogger logger)
    {
        (_service, _zone, _time, _logger) = (service, options.Zone, time, logger);
        var seed = BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        _calls = new ServiceCalls(service, options.WarmUp, time, new Prng(seed), logger);
        _isInDns = options.IsInDns;
        _keys = new RegistryKeys(connection.Root);
        _prefix = _keys.ServicesOf(service);
        _records = new KeyRangeCache(connection, EtcdRange.Prefix(_prefix));
        _disabled = new KeyRangeCache(connection, EtcdRange.Prefix(_keys.DisabledOf(service)));
        _current = new InstanceList([], Port: null, _calls, _replaced.Token);
    }

    /// <summary>The zone or the port that the requests name, as in <c>http://_a.cart</c>.</summary>
    public string? EndpointName { get; init; }

    /// <summary>The name of the service.</summary>
    public string Service => _service;

    /// <summary>The instances to use if the cluster does not answer the first read.</summary>
    public SavedRegistry? Saved { get; init; }

    /// <summary>The number of instances that get requests.</summary>
    public int InstancesInUse
    {
        get
        {
            lock (_gate)
            {
                return _calls.CountUsable(_current.Selected);
            }
        }
    }

    /// <summary>How often an instance was ejected.</summary>
    public long Ejections => _calls.Ejections;

    /// <summary>Returns the newest list. Waits for the first one.</summary>
    /// <exception cref="EtcdException">The cluster has not answered yet.</exception>
    public async Task<InstanceList> GetAsync(CancellationToken cancellation)
    {
        if (!_hasRead.Task.IsCompleted)
        {
            await WaitForFirstAsync(cancellation).ConfigureAwait(false);
        }

        lock (_gate)
        {
            return _current;
        }
    }

    /// <summary>Follows the instances until it is canceled. It is the loop of this object.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var records = _records.ReadNextAsync(end.Token);
        var disabled = _disabled.ReadNextAsync(end.Token);
        try
        {
            await UseSavedUntilAsync(Task.WhenAll(records, disabled), end.Token).ConfigureAwait(false);
            var (isOutdated, pause) = (true, Task.CompletedTask);
            while (true)
            {
                if (records.IsCompleted)
                {
                    Apply((await records.ConfigureAwait(false)).Changes);
                    records = _records.ReadNextAsync(end.Token);
                    isOutdated = true;
                }

                if (disabled.IsCompleted)
                {
                    var keys = (await disabled.ConfigureAwait(false)).Keys.All.Values;
                    _table.Override(InstanceOverrides.ReadAll(keys, _keys).GetValueOrDefault(_service) ?? new());
                    disabled = _disabled.ReadNextAsync(end.Token);
                    isOutdated = true;
                }

                if (isOutdated && pause.IsCompleted)
                {
                    await PublishAsync().ConfigureAwait(false);
                    isOutdated = false;
                    pause = Task.Delay(_pausePerInstance * _current.Ranked.Count, _time, end.Token);
                }

                Task[] changes = isOutdated ? [records, disabled, pause] : [records, disabled];
                isOutdated |= await WaitAsync(changes, end.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            // After a failure, the next start reads all instances again. The caches end after both calls.
            await end.CancelAsync().ConfigureAwait(false);
            Task ended = Task.WhenAll(records, disabled);
            await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await DisposeAsync().ConfigureAwait(false);
            _table = new InstanceTable();
        }
    }

    /// <summary>Ends the watches, as the end of <see cref="FollowAsync"/> does.</summary>
    public async ValueTask DisposeAsync()
    {
        await _records.DisposeAsync().ConfigureAwait(false);
        await _disabled.DisposeAsync().ConfigureAwait(false);
    }

    private async Task WaitForFirstAsync(CancellationToken cancellation)
    {
        if (Saved?.Lacks(_service) == true && !await HasReadAsync(_otherNameTimeout, cancellation).ConfigureAwait(false)
            && await _isInDns(_service, cancellation).ConfigureAwait(false))
        {
            _fallback.TrySetResult(new InstanceTable());
        }

        if (await HasReadAsync(_firstReadTimeout, cancellation).ConfigureAwait(false))
        {
            return;
        }

        var table = Saved?.Find(_service, _time.GetElapsedTime(0));
        if (table is not null || await _isInDns(_service, cancellation).ConfigureAwait(false))
        {
            _fallback.TrySetResult(table ?? new InstanceTable());
            await HasReadAsync(_firstReadTimeout, cancellation).ConfigureAwait(false);
        }

        if (!_hasRead.Task.IsCompleted)
        {
            var reason = (_records.Failure ?? _disabled.Failure)?.Message
                ?? $"the cluster has not answered within {_firstReadTimeout.TotalSeconds:0} s.";
            throw new EtcdException($"The instances of {_service} are unknown: {reason}", new TimeoutException());
        }
    }

    private async Task<bool> HasReadAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        await _hasRead.Task.WaitAsync(timeout, _time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return _hasRead.Task.IsCompleted;
    }

    private async Task UseSavedUntilAsync(Task read, CancellationToken stop)
    {
        if (!_hasRead.Task.IsCompleted && await Task.WhenAny(read, _fallback.Task).ConfigureAwait(false) != read)
        {
            _table = await _fallback.Task.ConfigureAwait(false);
            Log.UsesFallback(_logger, _service, _table.IsEmpty ? "DNS" : "saved addresses");
            while (!read.IsCompleted && !stop.IsCancellationRequested)
            {
                await PublishAsync().ConfigureAwait(false);
                await WaitAsync([read], stop).ConfigureAwait(false);
            }

            _table = new InstanceTable();
        }

        await read.ConfigureAwait(false);
    }

    private void Apply(IReadOnlyList<EtcdChange> changes)
    {
        var now = _time.GetElapsedTime(0);
        foreach (var change in changes)
        {
            var record = change.Now is { } key ? InstanceRecord.Read(key) : null;
            _table.Update(change.Key[_prefix.Length..], record, now);
        }
    }

    private async Task PublishAsync()
    {
        var port = EndpointName is { } name && _table.IsPort(name) ? name : null;
        var ranked = Rank(zone: port is null ? EndpointName : null);
        var isDisabled = ranked.Count == 0 && _table.IsDisabled(_time.GetElapsedTime(0));
        if (_hasRead.Task.IsCompleted && ranked.SequenceEqual(_current.Ranked) && isDisabled == _current.IsDisabled
            && string.Equals(port, _current.Port, StringComparison.Ordinal))
        {
            return;
        }

        var before = _replaced;
        _replaced = new CancellationTokenSource();
        lock (_gate)
        {
            _current = new InstanceList(ranked, port, _calls, _replaced.Token) { IsDisabled = isDisabled };
        }

        if (ranked.Count == 0)
        {
            Log.NoInstances(_logger, _service);
        }

        _hasRead.TrySetResult();
        await before.CancelAsync().ConfigureAwait(false);
        before.Dispose();
    }

    // A named zone replaces that of the caller.
    private List<(KnownInstance Instance, Tier Tier)> Rank(string? zone)
    {
        var now = _time.GetElapsedTime(0);
        var anywhere = _table.Select(zone: null, now);
        var selected = zone is null ? _table.Select(_zone, now) : _table.SelectInZone(anywhere, zone);
        if (selected.Count == 0)
        {
            return [];
        }

        // Usually all instances are selected, and a large service should not pay for a table then.
        var enabled = _table.Enabled(now);
        if (selected.Count == enabled.Count)
        {
            return enabled.ConvertAll(instance => (instance, Tier.Selected));
        }

        var tiers = new Dictionary<InstanceRun, Tier>(anywhere.Count);
        anywhere.ForEach(instance => tiers[instance.Run] = Tier.OtherZone);
        selected.ForEach(instance => tiers[instance.Run] = Tier.Selected);
        return enabled.ConvertAll(instance => (instance, tiers.GetValueOrDefault(instance.Run, Tier.Reserve)));
    }

    // Waits for a change, or until an instance that seems to have failed is no longer used. Returns whether it is that.
    private async Task<bool> WaitAsync(Task[] changes, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var left = _table.NextChange(_time.GetElapsedTime(0)) ?? Timeout.InfiniteTimeSpan;
        var due = Task.Delay(left, _time, end.Token);
        await Task.WhenAny([.. changes, due]).ConfigureAwait(false);
        var isOutdated = due.IsCompleted;
        await end.CancelAsync().ConfigureAwait(false);
        return isOutdated;
    }
}
