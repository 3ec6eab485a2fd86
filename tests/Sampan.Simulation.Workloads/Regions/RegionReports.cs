using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Rules;
using Sampan.Regions.Protocol;
using Sampan.Routing;
using Sampan.Sessions;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Regions;

/// <summary>Tells clients where regions are, as any of their replicas knows it. So a report can be old.</summary>
internal sealed class RegionReports(SimulationWorld world, RegisterClients clients, Prng prng) : IRegionDirectory
{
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

    /// <inheritdoc/>
    public void Post(ICompletion work) => world.PlanAfter(TimeSpan.Zero, work.Complete);

    /// <inheritdoc/>
    public Task SetRuleAsync(PlacementRule rule, CancellationToken cancellation) =>
        throw new NotSupportedException("the simulator has no placement group");
}
