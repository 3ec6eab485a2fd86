using Sampan.Base;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Faults;

/// <summary>
/// Draws faults from the seed during the run. The cluster can survive every fault: disks keep durable data, or so few
/// lose it that each group tolerates it; stores restart, and partitions end. Each fault ends by itself, so that the
/// cluster works most of the time. Leaders are affected more often than other stores, because that is where logs
/// diverge.
/// </summary>
internal sealed class FaultPlan
{
    private const int ScriptArea = 3;

    private readonly SimulationWorld _world;
    private readonly Prng _prng;
    private readonly NetworkFaults _network;
    private readonly ProcessFaults _processes;
    private readonly DiskFaults _disks;
    private readonly Operations _operations;
    private readonly FaultScripts _scripts;
    private readonly int[] _weights;
    private readonly int _meanPauseMilliseconds;
    private bool _isOver;

    /// <summary>Creates the plan. Each seed prefers other kinds of faults.</summary>
    public FaultPlan(SimulationWorld world, RegisterClients clients, Prng prng)
    {
        _world = world;
        _prng = prng;
        _network = new NetworkFaults(world, prng.Fork());
        _processes = new ProcessFaults(world, prng.Fork(), _network);
        _disks = new DiskFaults(world, prng.Fork());
        _operations = new Operations(world, prng.Fork(), _network, _processes);
        _scripts = new FaultScripts(world, clients, prng.Fork(), _network, _processes, _disks, _operations);
        _weights = [.. Enumerable.Range(0, 5).Select(_ => 1 + prng.NextBelow(10))];
        // Fault scripts find most bugs, so they are frequent.
        _weights[ScriptArea] += 10;
        // A move needs six requests to two groups. With more faults, few would end, and even fewer transactions.
        var shortest = world.Shape.Workload switch
        {
            SimulatedWorkload.Regions => 100,
            SimulatedWorkload.Transactions => 300,
            _ => 25,
        };
        _meanPauseMilliseconds = shortest << prng.NextBelow(5);
    }

    /// <summary>Begins.</summary>
    public void Start()
    {
        _network.Begin();
        _disks.Begin();
        PlanNext();
        PlanRepair();
    }

    /// <summary>
    /// Starts a last fault script and no other faults, which could hide a stuck group. Returns until when it may last.
    /// </summary>
    public Instant PlayLast()
    {
        _isOver = true;
        _scripts.PlayAny();
        return _world.Timeline.Now.After(_prng.NextBelow(_world.Options.ElectionTimeout * 4));
    }

    /// <summary>
    /// Stops all faults: connections and disks work, stores run or restart, except for some that stay down. A majority
    /// of each group is left.
    /// </summary>
    public IReadOnlyCollection<SimulatedStore> Stop(bool mayLose)
    {
        _world.HaveFaultsStopped = true;
        _network.End();
        var away = mayLose ? DrawAway() : [];
        foreach (var store in _world.Stores)
        {
            store.Spare();
            if (away.Contains(store))
            {
                if (_prng.Chance(1, 2))
                {
                    _operations.HandOverTo(store);
                }

                store.Crash(losesPower: false);
            }
            else
            {
                StartIfDown(store);
            }
        }

        return away;
    }

    /// <summary>Plans the restart of a store.</summary>
    public void PlanStart(SimulatedStore store) => _world.PlanAfter(
        TimeSpan.FromMilliseconds(
            1 + _prng.NextBelow(!_world.HaveFaultsStopped && _prng.Chance(1, 6) ? 3000 : 200)),
        () => StartIfDown(store));

    private void StartIfDown(SimulatedStore store)
    {
        if (!store.IsUp && store.Refusal is null && !_world.StaysAway(store))
        {
            store.Start();
            if (!_world.HaveFaultsStopped && _prng.Chance(1, 30))
            {
                store.CrashAtCall(_prng.Chance(1, 2), callsMax: 25);
            }
        }
    }

    private void PlanNext() => _world.PlanAfter(
        TimeSpan.FromMilliseconds(1 + _prng.NextBelow(_meanPauseMilliseconds * 2)), Act);

    private void PlanRepair() => _world.PlanAfter(
        _world.Options.ElectionTimeout * _prng.NextBetween(1, 4), () =>
        {
            if (!_world.HaveFaultsStopped)
            {
                _operations.Repair();
                PlanRepair();
            }
        });

    private void Act()
    {
        if (_isOver)
        {
            return;
        }

        var store = Target();
        switch (DrawArea())
        {
            case 0:
                _network.Act(store);
                break;
            case 1:
                _processes.Act(store);
                break;
            case 2:
                _disks.Act(store);
                break;
            case ScriptArea:
                _scripts.Act();
                break;
            default:
                _operations.Act();
                break;
        }

        PlanNext();
    }

    private int DrawArea()
    {
        var drawn = _prng.NextBelow(_weights.Sum());
        var area = 0;
        while (drawn >= _weights[area])
        {
            drawn -= _weights[area];
            area++;
        }

        return area;
    }

    // In half of all cases a leader's store, if there is one.
    private SimulatedStore Target()
    {
        var any = _world.Stores[_prng.NextBelow(_world.Stores.Count)];
        if (_prng.Chance(1, 2))
        {
            return any;
        }

        var leaders = _world.Stores.Where(_world.LeadsSome).ToArray();
        return leaders.Length == 0 ? any : leaders[_prng.NextBelow(leaders.Length)];
    }

    private HashSet<SimulatedStore> DrawAway()
    {
        var away = new HashSet<SimulatedStore>();
        if (_prng.Chance(1, 2))
        {
            return away;
        }

        // The store that a script isolated last is considered first, because that may be the worst case.
        foreach (var store in _world.Stores.OrderByDescending(store => store == _scripts.Target))
        {
            if (store == _scripts.Target || _prng.Chance(1, 2))
            {
                away.Add(store);
                if (!DiskLossRules.CanLose(_world, away))
                {
                    away.Remove(store);
                }
            }
        }

        return away;
    }
}
