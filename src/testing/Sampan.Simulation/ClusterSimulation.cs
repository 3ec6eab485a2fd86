using Sampan.Base;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation;

/// <summary>
/// Simulates a cluster of complete stores on one thread, drawn from a seed. First there are faults; then they stop, and
/// the cluster must recover. A violated invariant ends the run with a <see cref="SimulationFailedException"/>.
/// </summary>
public sealed class ClusterSimulation
{
    private static readonly string[] _ownFrames = [" Sampan.Simulation.", " Sampan.Testing."];

    private readonly SimulationOptions _options;
    private readonly SimulationWorld _world;
    private readonly RegisterClients _clients;
    private readonly IPartClients? _partClients;
    private readonly FaultPlan _faults;

    private ClusterSimulation(SimulationOptions options)
    {
        _options = options;
        var prng = new Prng(options.Seed);
        _world = new SimulationWorld(options, prng.Fork());
        _clients = new RegisterClients(_world, prng.Fork());
        _faults = new FaultPlan(_world, _clients, prng.Fork());
        var readers = new LocalReaders(_world, prng.Fork());
        _partClients = _world.Part?.NewClients(_clients, prng.Fork());
        _world.StoreStarted = store =>
        {
            readers.Started(store);
            _clients.StoreStarted(store);
            _partClients?.Started(store);
        };
        _world.StoreCrashed = store =>
        {
            _clients.StoreCrashed(store);
            _faults.PlanStart(store);
        };
    }

    /// <summary>Runs a seed.</summary>
    public static SimulationReport Run(SimulationOptions options)
    {
        options.Validate();
        var simulation = new ClusterSimulation(options);
        // Code that awaits an answer must continue on this thread, so the caller's context is removed.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return simulation.Run();
        }
        catch (Exception exception) when (exception is SimulationFailedException or InvariantViolationException)
        {
            throw new SimulationFailedException(simulation.Describe(exception), exception)
            {
                Trace = simulation._world.Trace.Tell(itemsPerStore: int.MaxValue),
                LastEvents = simulation._world.Trace.Tell(itemsPerStore: 12),
                HistoryPage = (exception as SimulationFailedException)?.HistoryPage ?? string.Empty,
            };
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private SimulationReport Run()
    {
        foreach (var store in _world.Stores)
        {
            store.Start();
        }

        _clients.Start(_world.Shape.Clients);
        _partClients?.Start();
        if (_options.HasFaults)
        {
            _faults.Start();
        }

        while (_world.Timeline.EventCount < _options.Events)
        {
            Invariant.Holds(_world.Timeline.Step());
            _world.Part?.AfterEvent();
        }

        if (_options.HasFaults)
        {
            _world.Timeline.RunUntil(_faults.PlayLast());
        }

        _world.Away = _faults.Stop(mayLose: _options.HasFaults);
        _clients.Stop();
        _partClients?.Stop();
        SitOutPauses();
        new Recovery(_world, _clients, _partClients).Run();
        var report = new SimulationReport
        {
            Seed = _options.Seed,
            Hash = _world.Timeline.Hash,
            Events = _world.Timeline.EventCount,
            Elapsed = new TimeSpan(_world.Timeline.Now.Ticks),
            Shape = _world.Shape.ToString(),
            Writes = _clients.Writes,
            Reads = _clients.Reads,
            Failures = _clients.Failures,
            Situations = _world.Situations,
            Crashes = _world.Crashes,
            IsJudged = _clients.Check(),
            Faults = _world.FaultCounts.Counts,
        };

        // The last checks can read files, which is a part of the history.
        return (_partClients?.Complete(report) ?? report) with { Hash = _world.Timeline.Hash };
    }

    // Waits until paused processes and slow disk calls have ended.
    private void SitOutPauses()
    {
        var end = Instant.Zero;
        foreach (var store in _world.Stores)
        {
            end = Instant.Max(end, store.BusyUntil);
        }

        _world.Timeline.RunUntil(end);
    }

    private string Describe(Exception exception)
    {
        var source = IsOfProduction(exception.GetBaseException()) ? "[production code] " : string.Empty;
        return $"seed {_options.Seed}, event {_world.Timeline.EventCount}, "
            + $"{_world.Timeline.Now.Ticks / 10_000.0:F3} ms, {_world.Shape}: {source}{exception.Message}\n"
            + Replay.Describe(_options);
    }

    // Whether production code failed by itself, rather than a check, a disk or a state machine of the simulation, which
    // have assertions, too.
    private static bool IsOfProduction(Exception root)
    {
        var frames = root.StackTrace?.Split('\n') ?? [];
        var first = frames.FirstOrDefault(frame => frame.Contains(" Sampan.", StringComparison.Ordinal)
            && !frame.Contains(" Sampan.Base.", StringComparison.Ordinal));
        return root is not SimulationFailedException
            && !_ownFrames.Any(own => first?.Contains(own, StringComparison.Ordinal) == true);
    }
}
