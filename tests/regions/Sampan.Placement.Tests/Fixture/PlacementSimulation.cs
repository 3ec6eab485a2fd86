using Sampan.Base;
using Sampan.Placement.Commands;
using Sampan.Placement.State;

namespace Sampan.Placement.Tests.Fixture;

/// <summary>
/// Runs a <see cref="SimulatedCluster"/> whose regions grow and shrink, with the faults of a seed: stores stop, lose
/// their data and drain, the placement leader changes, and decisions of an administrator arrive late.
/// <c>eng/sim --seeded-bugs</c> runs it too.
/// </summary>
internal sealed class PlacementSimulation
{
    private const int FaultRounds = 150;
    private const int CalmRounds = 30;

    private readonly Prng _prng;
    private readonly SimulatedCluster _cluster;
    private readonly int _stores;
    private readonly List<(int Round, Action Action)> _planned = [];
    private int _round;

    private PlacementSimulation(ulong seed)
    {
        _prng = new Prng(seed);
        _stores = _prng.NextBetween(4, 7);
        _cluster = new SimulatedCluster([.. Enumerable.Repeat(100L << 30, _stores)]);
        for (var i = _prng.NextBetween(1, 4); i > 0; i--)
        {
            _cluster.Add(_prng.NextBetween(10, 200) << 20, requests: _prng.NextBelow(1000), 1, 2, 3);
        }

        // The schedulers treat a store that has never reported as removed.
        _cluster.Report();
        _cluster.Faults = _prng.Fork();
    }

    /// <summary>Runs a seed, and returns its cluster. A failed check throws.</summary>
    public static SimulatedCluster Run(ulong seed)
    {
        var simulation = new PlacementSimulation(seed);
        simulation.RunFaults();
        simulation.Recover();
        return simulation._cluster;
    }

    /// <summary>The same with a message queue, which is demanded during the faults. Store 1 cannot lead it.</summary>
    public static SimulatedCluster RunWithQueue(ulong seed)
    {
        var simulation = new PlacementSimulation(seed);
        simulation._cluster.WithoutKafka.Add(1);
        simulation.Plan(FaultRounds / 3, simulation._cluster.DemandQueue);
        simulation.RunFaults();
        simulation.Recover();
        return simulation._cluster;
    }

    private void RunFaults()
    {
        for (; _round < FaultRounds; _round++)
        {
            _cluster.Run(1);
            _planned.FindAll(plan => plan.Round == _round).ForEach(plan => plan.Action());
            Inject((ulong)_prng.NextBetween(1, _stores), _cluster.Regions.ElementAt(AnyRegion()));
        }

        _planned.FindAll(plan => plan.Round >= _round).ForEach(plan => plan.Action());
    }

    private int AnyRegion() => _prng.NextBelow(_cluster.Regions.Count());

    private void Inject(ulong store, SimulatedRegion region)
    {
        switch (_prng.NextBelow(40))
        {
            case < 2 when _cluster.IsRunning(store):
                // Some stay away until they are replaced.
                _cluster.Stop(store);
                Plan(_prng.Chance(1, 4) ? 120 : 10, () => _cluster.Start(store));
                break;
            case 2:
                _cluster.ChangePlacementLeader();
                break;
            case 3:
                _cluster.MaybeWipe(store);
                break;
            case >= 30 when _cluster.State.Regions.Values.Last().Creator is > 0 and var creator:
                _cluster.MaybeWipe(creator);
                break;
            case 4:
                _cluster.Drain(store);
                Plan(20, () => _cluster.Drain(store, isDraining: false));
                break;
            case < 10 when region.Range is not null || region.IsQueue:
                region.Bytes = _prng.NextBetween(1, _prng.Chance(1, 2) ? 300 : 10) << 20;
                break;
            case < 15 when _cluster.State.Regions.GetValueOrDefault(region.Region)?.Report is { } report
                && !report.Voters.Contains(store):
                var moved = Decide.For(report, Goal.OfMembers([.. report.Voters.Skip(1), store], []), "it was asked");
                Plan(20, () => _cluster.TryDecide(moved));
                break;
            default:
                break;
        }
    }

    private void Plan(int roundsMax, Action action) => _planned.Add((_round + 1 + _prng.NextBelow(roundsMax), action));

    // Each goal is reached or has a reason, and the placement group knows all ranges.
    private void Recover()
    {
        _cluster.Faults = null;
        var last = _cluster.Decisions;
        _cluster.Run(CalmRounds);
        foreach (var region in _cluster.State.Regions.Values)
        {
            Assert.False(
                region.Goal?.Decision <= last, $"region {region.Region} still has its goal after the faults (I-91)");
        }

        _cluster.Report();
        foreach (var region in _cluster.Regions)
        {
            Assert.True(
                KeyBounds.Equal(KeyBounds.Of(region.Range), _cluster.State.Regions[region.Region].Report?.Keys),
                $"the placement group has another range of region {region.Region} (I-91)");
        }
    }
}
