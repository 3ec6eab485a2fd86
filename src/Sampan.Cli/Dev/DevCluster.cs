using System.ComponentModel;
using System.Threading.Channels;
using Sampan.Base;

namespace Sampan.Cli.Dev;

/// <summary>
/// Runs the stores of <c>sampan dev</c>, each in its own process: starts them together, reports their state, restarts
/// them when they end, and stops them. Run once, by one caller.
/// </summary>
internal sealed class DevCluster
{
    private const int UpdatesMax = 1024;
    private const int FailuresMax = 3;

    // The time in which a store must start, and must stop. One that fails within it has failed at its start.
    private static readonly TimeSpan _responseTimeout = TimeSpan.FromSeconds(10);

    // The delay limits the restarts of a store that ends immediately, and lets people see that the store was down.
    private static readonly TimeSpan _restartDelay = TimeSpan.FromSeconds(1);

    // Each process has its own reader. Only the loop that receives the updates accesses the stores.
    private readonly Channel<(DevStore Store, StatusUpdate News)> _updates =
        Channel.CreateBounded<(DevStore Store, StatusUpdate News)>(UpdatesMax);

    private readonly List<DevStore> _stores;
    private readonly Func<DevStore, IReadOnlyList<string>> _commandOf;
    private readonly DevText _text;
    private readonly TimeProvider _time;
    private DevStore? _leader;
    private ulong _leaderTerm;
    private long _leaderLost;

    /// <summary>Creates a cluster that does not run yet. The command runs one store.</summary>
    public DevCluster(
        IReadOnlyList<DevStore> stores,
        Func<DevStore, IReadOnlyList<string>> commandOf,
        DevText text,
        TimeProvider time)
    {
        _stores = [.. stores];
        _commandOf = commandOf;
        _text = text;
        _time = time;
    }

    /// <summary>
    /// Runs until it is canceled, and returns null. If the cluster cannot continue, returns the reason.
    /// </summary>
    public async Task<string?> RunAsync(CancellationToken stop)
    {
        try
        {
            if (await BeginAsync(stop) is { } reason)
            {
                // Ctrl-C also ends a store process that does not ignore the signal yet.
                return stop.IsCancellationRequested ? null : reason;
            }

            await _text.ShowAsync(_stores);
            _stores.ForEach(store => store.IsShown = store.IsWell || store.IsWiped);
            while (_stores.Any(store => store.Failures < FailuresMax))
            {
                var (store, update) = await _updates.Reader.ReadAsync(stop);
                await TakeAsync(store, update, stop);
            }

            return "All members have stopped.";
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            await EndAsync();
        }
    }

    // No store opens its data before all of them listen. If a port is in use, nothing was written.
    private async Task<string?> BeginAsync(CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        await _text.ReportStartAsync(_stores.Count);
        foreach (var store in _stores)
        {
            Start(store);
        }

        try
        {
            while (_leader is null || !_stores.All(store => store.IsWell || store.IsWiped))
            {
                var (store, update) = await _updates.Reader.ReadAsync(either.Token);
                var wasServing = store.StatusUpdate.State > StoreState.Listens;
                store.StatusUpdate = update;
                IsNewLeader(store);
                if (update.IsRemoved)
                {
                    await RemoveAsync(store);
                    continue;
                }

                if (update.State >= StoreState.Listens && !wasServing)
                {
                    await _text.ReportProgressAsync(store);
                }

                var least = _stores.Min(each => each.StatusUpdate.State);
                if (least < StoreState.Due)
                {
                    return update.State == StoreState.Failed ? update.Reason : $"{store.Options.Name} was killed.";
                }

                if (update.State == StoreState.Listens && least == StoreState.Listens)
                {
                    _stores.ForEach(each => each.Process?.AllowOpen());
                }
                else if (least > StoreState.Listens)
                {
                    timeout.CancelAfter(_responseTimeout);
                }
            }
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // There is no leader, or not all stores are active. The output shows the state as it is.
        }

        return null;
    }

    private async Task TakeAsync(DevStore store, StatusUpdate update, CancellationToken stop)
    {
        var wasLeader = store == _leader;
        var leaderLost = _leader is null ? _leaderLost : (long?)null;
        store.StatusUpdate = update;
        if (IsNewLeader(store))
        {
            store.IsShown = true;
            await _text.ReportLeaderAsync(store, leaderLost is { } since ? _time.GetElapsedTime(since) : null);
        }
        else if (update.IsRemoved)
        {
            await RemoveAsync(store);
        }
        else if (update.State == StoreState.Due)
        {
            Start(store);
        }
        else if (update.State == StoreState.Listens)
        {
            store.Process?.AllowOpen();
        }
        else if (update.State < StoreState.Due)
        {
            // A killed store is always restarted. A store that fails soon after each start will not recover by itself.
            var isFailure = update.State == StoreState.Failed && _time.GetElapsedTime(store.Begun) < _responseTimeout;
            store.Failures = isFailure ? store.Failures + 1 : 0;
            var isGivenUp = store.Failures == FailuresMax;
            await _text.TellEndAsync(store, wasLeader, isGivenUp);
            _ = isGivenUp ? Task.CompletedTask : RestartAsync(store, stop);
        }
        else if (!store.IsShown && (store.IsWell || store.IsWiped))
        {
            store.IsShown = true;
            await _text.ReportReturnAsync(store);
        }
    }

    private Task RemoveAsync(DevStore store)
    {
        _stores.Remove(store);
        store.Process?.Dispose();
        return _text.TellRemovalAsync(store);
    }

    // If two stores report that they lead, the one with the later term is the leader.
    private bool IsNewLeader(DevStore store)
    {
        if (store == _leader && store.StatusUpdate.State != StoreState.Leads)
        {
            (_leader, _leaderLost) = (null, _time.GetTimestamp());
        }

        if (store.StatusUpdate.State != StoreState.Leads || store.StatusUpdate.Term <= _leaderTerm)
        {
            return false;
        }

        var isNew = store != _leader;
        (_leader, _leaderTerm) = (store, store.StatusUpdate.Term);
        return isNew;
    }

    private void Start(DevStore store)
    {
        store.Process?.Dispose();
        store.Process = null;
        store.Begun = _time.GetTimestamp();
        store.IsShown = false;
        try
        {
            store.Process = StoreProcess.Start(
                _commandOf(store),
                update => _updates.Writer.WriteAsync((store, update)).AsTask(),
                line => _text.TellLogAsync(store, line));
        }
        catch (Win32Exception exception)
        {
            // The program is being rebuilt, or the system cannot create another process. Both may be temporary.
            var update = new StatusUpdate(StoreState.Failed, Reason: exception.Message);
            Invariant.Holds(_updates.Writer.TryWrite((store, update)));
        }
    }

    private async Task RestartAsync(DevStore store, CancellationToken stop)
    {
        await Task.Delay(_restartDelay, _time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _updates.Writer.WriteAsync((store, new StatusUpdate(StoreState.Due)), stop);
    }

    private async Task EndAsync()
    {
        var processes = _stores.Select(store => store.Process).OfType<StoreProcess>().ToList();
        processes.ForEach(process => process.End());
        var ended = Task.WhenAll(processes.Select(process => process.Ended));
        try
        {
            await ended.WaitAsync(_responseTimeout, _time);
        }
        catch (TimeoutException)
        {
            // A process or its disk does not respond.
            processes.ForEach(process => process.Kill());
        }

        await ended;
        processes.ForEach(process => process.Dispose());
    }
}
