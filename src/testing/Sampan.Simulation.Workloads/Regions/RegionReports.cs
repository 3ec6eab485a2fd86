using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Rules;
using Sampan.Regions.Machine.Routing;
using Sampan.Routing;
using Sampan.Sessions;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Regions;

/// <summary>Tells clients where regions are, as any of their replicas knows it. So a report can be old.</summary>
internal sealed class RegionReports(SimulationWorld world, RegisterClients clients, Prng prng) : IRegionDirectory
{
    /// <summary>Whether the latest question for a rule got the answer that there is none.</summary>
    public bool HasDeniedRule { get; private set; }

    /// <summary>Adds the faults of the client's process to a channel.</summary>
    public Func<IGroupChannel, IGroupChannel> Connect { get; init; } = channel => channel;

    /// <inheritdoc/>
    public IGroupChannel Open(GroupId region) => Connect(new RegionChannel(world, clients, region, prng));

    /// <inheritdoc/>
    public UInt128 DrawBits() => new(prng.Next(), prng.Next());

    /// <inheritdoc/>
    public Task<IReadOnlyCollection<RegionRoute>> ReadRoutesAsync(
        bool wantsAll, ReadConsistency consistency, CancellationToken cancellation)
    {
        var routes = new List<RegionRoute>();
        foreach (var region in world.Groups.Keys.Select(RegionStores.RegionOf))
        {
            if (RegionStores.Find(world.Stores[prng.NextBelow(world.Stores.Count)], region) is { Report: var report })
            {
                routes.Add(new RegionRoute(region, report.Range, report.Version));
            }
        }

        return Task.FromResult<IReadOnlyCollection<RegionRoute>>(routes);
    }

    /// <summary>
    /// A rule for any keys exists at random times. The agents divide its keys, as moves of several chunks do, but need
    /// not join them again. So a permanent rule would let clients wait for ever.
    /// </summary>
    public Task<bool> AreKeptTogetherAsync(
        ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> last, CancellationToken cancellation)
    {
        HasDeniedRule = prng.Chance(1, 2);
        return Task.FromResult(!HasDeniedRule);
    }

    /// <summary>Half of the clients begin without batches, as during an upgrade.</summary>
    public Task<bool> IsUpgradedAsync() => Task.FromResult(prng.Chance(1, 2));

    /// <inheritdoc/>
    public void Post(ICompletion work) => world.PlanAfter(TimeSpan.Zero, work.Complete);

    /// <inheritdoc/>
    public Task SetRuleAsync(PlacementRule rule, CancellationToken cancellation) =>
        throw new NotSupportedException("the simulator has no placement group");
}
