using Sampan.Base;
using Sampan.Sending;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Programs;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Alarms;

/// <summary>
/// Each store that leads sends the alarms, as the server's job does. A leader can be killed between a message and the
/// write that records it, and a former one sends until it learns of the next.
/// </summary>
internal sealed class AlarmLeaders
{
    // A minute of the alarms is a fifth of a second of the stores.
    private const int Speed = 300;

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(1);

    private readonly SimulationWorld _world;
    private readonly RegisterClients _clients;
    private readonly AlarmChecker _checker;
    private readonly Prng _prng;
    private readonly SimulatedReceiver[] _receivers;
    private readonly SortedDictionary<ulong, Leader> _leaders = [];
    private bool _hasStarted;
    private bool _isRepaired;

    /// <summary>Creates the receivers.</summary>
    public AlarmLeaders(SimulationWorld world, RegisterClients clients, AlarmChecker checker, Prng prng)
    {
        (_world, _clients, _checker, _prng) = (world, clients, checker, prng);
        _receivers = [new(world, checker, "chat", prng.Fork()), new(world, checker, "webhook", prng.Fork())];
    }

    /// <summary>Begins, unless it has begun.</summary>
    public bool TryStart()
    {
        var isFirst = !_hasStarted;
        _hasStarted = true;
        if (isFirst)
        {
            Look();
        }

        return isFirst;
    }

    private void Look()
    {
        foreach (var store in _world.Stores)
        {
            Look(store);
        }

        _world.PlanAfter(_interval, Look);
    }

    /// <summary>All receivers accept messages from now on.</summary>
    public void Repair()
    {
        _isRepaired = true;
        Array.ForEach(_receivers, receiver => receiver.IsRepaired = true);
    }

    /// <summary>Says what the receivers do not know; empty if they know all.</summary>
    public string Describe() =>
        string.Join("; ", _receivers.Select(one => _checker.FindMissing(one.Name)).OfType<string>());

    private void Look(SimulatedStore store)
    {
        var term = store.Groups is { } groups && groups.TryGet(AlarmChecker.Group, out var found)
            && found.Status.IsLeader ? found.Status.Term : 0;
        if (_leaders.TryGetValue(store.Id.Value, out var leader))
        {
            if (leader.ProcessRun != store.ProcessRun || !store.IsUp)
            {
                leader.Clock.End();
            }
            else if (leader.Term == term && (_isRepaired || !_prng.Chance(1, 20)))
            {
                return;
            }

            // The term has ended, or the job begins again, as after a failure.

            leader.Cancel();
            _leaders.Remove(store.Id.Value);
        }

        if (term > 0)
        {
            // Never disposed: it has neither timer nor wait handle.
            var ended = new CancellationTokenSource();
            var clock = new ProgramClock(_world, Speed);
            _leaders.Add(store.Id.Value, new Leader(store.ProcessRun, term, clock, ended.Cancel));
            _ = SendAsync(store, clock, ended.Token);
        }
    }

    // After a failure, the job begins again.
    private async Task SendAsync(SimulatedStore store, ProgramClock clock, CancellationToken ended)
    {
        var receivers = _receivers.Select(receiver => receiver.ConnectTo(clock)).ToArray();
        var sender = new AlarmSender(
            AlarmChecker.Keys,
            new LeaderAlarms(_clients, _checker, store, clock, _prng.Fork()),
            () => receivers,
            clock,
            new ProgramLog(_world, $"alarms of store {store.Id}"));
        while (!ended.IsCancellationRequested)
        {
            var sending = sender.SendAsync([], ended);
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (sending.Exception?.InnerException is { } failure and not EtcdException)
            {
                _world.PlanAfter(TimeSpan.Zero, () => throw new SimulationFailedException(
                    $"the job that sends alarms failed: {failure.Message}", failure));
            }

            await Task.Delay(_retryDelay, clock, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private sealed record Leader(ulong ProcessRun, ulong Term, ProgramClock Clock, Action Cancel);
}
