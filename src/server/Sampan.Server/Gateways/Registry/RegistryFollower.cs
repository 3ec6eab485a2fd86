using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Sampan.Connections;
using Sampan.Registry;

namespace Sampan.Server.Gateways.Registry;

/// <summary>
/// Follows all services, and selects the instances that get requests: the same ones that .NET programs use. Any thread.
/// </summary>
internal sealed class RegistryFollower : IAsyncDisposable
{
    // In large registries, the selection of instances takes milliseconds. Clients use a list for a second, so they can
    // get several changes together.
    private static readonly TimeSpan _publishInterval = TimeSpan.FromMilliseconds(50);

    private readonly IRegistrySource _source;
    private readonly string _root;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly BackgroundLoops _loops;
    private readonly TaskCompletionSource _hasRead = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards the fields below. Only the loop writes _current.
    private readonly Lock _gate = new();
    private ImmutableDictionary<string, IReadOnlyList<KnownInstance>>? _current;
    private Task? _following;

    /// <summary>Creates a follower, which disposes the source at its end.</summary>
    /// <param name="source">The keys.</param>
    /// <param name="root">The beginning of the keys, such as <c>/sampan</c>.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">The log.</param>
    public RegistryFollower(IRegistrySource source, string root, TimeProvider time, ILogger logger) =>
        (_source, _root, _time, _logger, _loops) = (source, root, time, logger, new BackgroundLoops(time, logger));

    /// <summary>Completes when the registry was read.</summary>
    internal Task HasRead => _hasRead.Task;

    /// <summary>The services by name with their instances; null until the registry was read.</summary>
    internal ImmutableDictionary<string, IReadOnlyList<KnownInstance>>? Current
    {
        get
        {
            lock (_gate)
            {
                return _current;
            }
        }
    }

    /// <summary>Begins to read the registry, unless an earlier call has done so.</summary>
    public void Start()
    {
        lock (_gate)
        {
            _following ??= _loops.Start("registry of services", FollowAsync);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _loops.DisposeAsync().ConfigureAwait(false);
        await _source.DisposeAsync().ConfigureAwait(false);
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        var tables = new ServiceTables(_root, new RecordWarnings(_time, line => Log.RecordIgnored(_logger, line)));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var reading = _source.ReadNextAsync(end.Token);
        try
        {
            await reading.ConfigureAwait(false);
            while (true)
            {
                if (reading.IsCompleted)
                {
                    Apply(await reading.ConfigureAwait(false), tables);
                    reading = _source.ReadNextAsync(end.Token);
                }

                Publish(tables);
                await Task.Delay(_publishInterval, _time, stop).ConfigureAwait(false);
                await WaitAsync(reading, tables.NextChange, stop).ConfigureAwait(false);
            }
        }
        finally
        {
            // After a failure, the next start reads all keys again.
            await end.CancelAsync().ConfigureAwait(false);
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _source.DisposeAsync().ConfigureAwait(false);
        }
    }

    private void Apply(IReadOnlyList<RegistryChange> changes, ServiceTables tables)
    {
        var now = _time.GetElapsedTime(0);
        foreach (var change in changes)
        {
            tables.Update(change, now);
        }
    }

    private void Publish(ServiceTables tables)
    {
        tables.Select(_time.GetElapsedTime(0));
        lock (_gate)
        {
            _current = tables.Selected;
        }

        _hasRead.TrySetResult();
    }

    // Waits for a change, or until an instance that seems to have failed is no longer used.
    private async Task WaitAsync(Task reading, TimeSpan? nextChange, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var left = nextChange - _time.GetElapsedTime(0);
        var delay = left is null ? Timeout.InfiniteTimeSpan : left > TimeSpan.Zero ? left.Value : TimeSpan.Zero;
        await Task.WhenAny(reading, Task.Delay(delay, _time, end.Token)).ConfigureAwait(false);
        await end.CancelAsync().ConfigureAwait(false);
    }
}
