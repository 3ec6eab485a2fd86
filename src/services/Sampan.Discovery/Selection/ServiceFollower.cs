using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Threading.Channels;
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

    // After a new list, further changes are collected for this time. So the work for a service with 10,000 instances
    // stays small when they change all the time, and changes are used 50 ms later at most.
    private static readonly TimeSpan _pausePerInstance = TimeSpan.FromMicroseconds(5);

    private readonly string _service;
    private readonly string? _zone;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly string _prefix;
    private readonly string _disabledPrefix;
    private readonly KeyRangeCache _records;
    private readonly KeyRangeCache _disabled;
    private readonly ServiceCalls _calls;
    private readonly TaskCompletionSource _hasRead = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Gets the saved instances when a request has waited for the cluster in vain.
    private readonly TaskCompletionSource<InstanceTable> _fallback =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Has an element if an instance has refused a connection since the last list.
    private readonly Channel<bool> _refusals = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    // Guards the next two fields, which other threads read. Only the loop writes them.
    private readonly Lock _gate = new();
    private InstanceList _current;
    private List<KnownInstance> _unregistered = [];
    private CancellationTokenSource _replaced = new();
    private InstanceTable _table = new();

    public ServiceFollower(
        EtcdConnection connection, string service, SampanDiscoveryOptions options, TimeProvider time, ILogger logger)
    {
        (_service, _zone, _time, _logger) = (service, options.Zone, time, logger);
        var seed = BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        _calls = new ServiceCalls(options.WarmUp, time, new Prng(seed));
        var keys = new RegistryKeys(connection.Root);
        (_prefix, _disabledPrefix) = (keys.ServicesOf(service), keys.DisabledOf(service));
        _records = new KeyRangeCache(connection, EtcdRange.Prefix(_prefix));
        _disabled = new KeyRangeCache(connection, EtcdRange.Prefix(_disabledPrefix));
        _current = new InstanceList([], [], _calls, _replaced.Token);
    }

    /// <summary>The zone that the requests name, as in <c>http://_a.cart</c>. It replaces that of the caller.</summary>
    public string? NamedZone { get; init; }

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
                var used = NamedZone is null ? _current.Instances : _current.Reachable;
                return used.Count(instance => _calls.ExclusionOf(_calls.Of(instance)) is null);
            }
        }
    }

    /// <summary>How often an instance was excluded.</summary>
    public long Exclusions => _calls.Exclusions;

    /// <summary>Returns the newest list. Waits for the first one.</summary>
    /// <exception cref="EtcdException">The cluster has not answered yet.</exception>
    public Task<InstanceList> GetAsync(CancellationToken cancellation) => GetAsync(Saved, cancellation);

    private async Task<InstanceList> GetAsync(SavedRegistry? saved, CancellationToken cancellation)
    {
        try
        {
            await _hasRead.Task.WaitAsync(_firstReadTimeout, _time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException) when (saved?.Find(_service, _time.GetElapsedTime(0)) is { } table)
        {
            _fallback.TrySetResult(table);
            return await GetAsync(saved: null, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException exception)
        {
            var reason = (_records.Failure ?? _disabled.Failure)?.Message
                ?? $"the cluster has not answered within {_firstReadTimeout.TotalSeconds:0} s.";
            throw new EtcdException($"The instances of {_service} are unknown: {reason}", exception);
        }

        lock (_gate)
        {
            return _current;
        }
    }

    /// <summary>If the address belongs to an instance, <c>HttpClient</c> does not use this one for a time.</summary>
    public void Refused(Uri? address)
    {
        IReadOnlyList<KnownInstance> instances;
        lock (_gate)
        {
            instances = _current.Instances;
        }

        var refused = instances.FirstOrDefault(instance => Has(instance, address));
        if (refused is not null && _calls.Refused(_calls.Of(refused), [.. instances.Select(_calls.Of)]))
        {
            _refusals.Writer.TryWrite(true);
        }
    }

    /// <summary>Whether the address is that of an instance that gets requests although it has no record.</summary>
    public bool IsUnregistered(Uri? address)
    {
        lock (_gate)
        {
            return _unregistered.Exists(instance => Has(instance, address));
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
                    var keys = (await disabled.ConfigureAwait(false)).Keys.All.Keys;
                    _table.Disable(keys.Select(key => key[_disabledPrefix.Length..]).ToHashSet(StringComparer.Ordinal));
                    disabled = _disabled.ReadNextAsync(end.Token);
                    isOutdated = true;
                }

                if (isOutdated && pause.IsCompleted)
                {
                    await PublishAsync().ConfigureAwait(false);
                    isOutdated = false;
                    pause = Task.Delay(_pausePerInstance * _current.Instances.Count, _time, end.Token);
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

    private static bool Has(KnownInstance instance, Uri? address) => instance.Record.Uris.Values.Any(uri => Uri.Compare(
        uri, address, UriComponents.SchemeAndServer, UriFormat.Unescaped, StringComparison.Ordinal) == 0);

    private async Task UseSavedUntilAsync(Task read, CancellationToken stop)
    {
        if (!_hasRead.Task.IsCompleted && await Task.WhenAny(read, _fallback.Task).ConfigureAwait(false) != read)
        {
            Log.UsesSaved(_logger, _service);
            _table = await _fallback.Task.ConfigureAwait(false);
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
        // A named zone is applied last. So all of its instances can be excluded, if other zones have as many.
        var selected = _table.Select(NamedZone is null ? _zone : null, _time.GetElapsedTime(0));
        var unregistered = selected.FindAll(instance => !instance.IsRegistered);
        lock (_gate)
        {
            _unregistered = unregistered;
        }

        var reachable = _calls.HasExcluded
            ? selected.FindAll(instance => _calls.ExclusionOf(_calls.Of(instance)) is null)
            : selected;
        reachable = NamedZone is null ? reachable : _table.SelectInZone(reachable, NamedZone);
        if (_hasRead.Task.IsCompleted && _current.HasSame(selected, reachable))
        {
            return;
        }

        var before = _replaced;
        _replaced = new CancellationTokenSource();
        lock (_gate)
        {
            _current = new InstanceList(selected, reachable, _calls, _replaced.Token);
        }

        if (selected.Count == 0)
        {
            Log.NoInstances(_logger, _service);
        }

        _hasRead.TrySetResult();
        await before.CancelAsync().ConfigureAwait(false);
        before.Dispose();
    }

    // Waits for a change, until an instance that seems to have failed is no longer used, or until one that has refused
    // a connection is used again. Returns whether the list is outdated for one of the last two reasons.
    private async Task<bool> WaitAsync(Task[] changes, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var excluded = _calls.HasExcluded ? _current.Instances : [];
        var left = excluded.Select(instance => _calls.ExclusionOf(_calls.Of(instance)))
            .Append(_table.NextChange(_time.GetElapsedTime(0))).Min() ?? Timeout.InfiniteTimeSpan;
        var refused = _refusals.Reader.WaitToReadAsync(end.Token).AsTask();
        var due = Task.Delay(left, _time, end.Token);
        await Task.WhenAny([.. changes, refused, due]).ConfigureAwait(false);
        var isOutdated = _refusals.Reader.TryRead(out _) || due.IsCompleted;
        await end.CancelAsync().ConfigureAwait(false);
        return isOutdated;
    }
}
