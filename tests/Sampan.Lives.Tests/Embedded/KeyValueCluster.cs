using System.Runtime.CompilerServices;
using Sampan.GroupAccess;
using Sampan.Lives.Tests.Machines;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.State;
using Sampan.Simulation.Network;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>Embedded stores with a key-value store, for scenarios that are written as asynchronous code.</summary>
internal sealed class KeyValueCluster(World world, Instance[] instances, SampanOptions settings)
{
    /// <summary>The store through which the administrator works.</summary>
    public ulong Endpoint { get; set; } = 1;

    public Group<PlacementState> Placement => this[Endpoint].Group<PlacementState>();

    public SampanStore[] Running => [.. instances.Select(one => one.Running).OfType<SampanStore>()];

    public SampanStore this[ulong store] => instances[store - 1].Running ?? throw new InvalidOperationException();

    public static void Run(
        World world, int stores, Func<KeyValueCluster, Task> scenario, PlacementOptions? options = null)
    {
        Instance[] instances =
            [.. Enumerable.Range(
                1, stores).Select(id => new Instance(world, (ulong)id) { Placement = options ?? new() })];
        world.Describe = () => instances.Select(one => one.Running?.Describe());
        world.Ended = () => Array.ForEach(instances, one => one.Kill());
        var settings = new SampanOptions
        {
            DataPath = Application.DataPath,
            RequestTimeout = TimeSpan.FromMinutes(1),
            Stores = instances.ToDictionary(one => one.Id, one => ListedStores.AddressOf(new(one.Id))),
            Founders = [.. instances.Select(one => one.Id)],
        };
        Array.ForEach(instances, one => one.Start(settings with { Store = one.Id }, version: 0));
        world.Await(() => Array.TrueForAll(instances, one => one.Running is not null));
        world.Await(scenario(new KeyValueCluster(world, instances, settings)));
    }

    public void Kill(ulong store) => instances[store - 1].Kill();

    public Task StartAsync(ulong store)
    {
        instances[store - 1].Start(settings with { Store = store }, version: 0);
        return world.UntilAsync(() => Task.FromResult(instances[store - 1].Running is not null));
    }

    public Computer ComputerOf(ulong store) => instances[store - 1].Computer;

    public IRaftGroup ReplicaOf(ulong store, GroupId group) => new LocalChannel(group, this[store].Host).Group;

    public Task LeadAsync(ulong store, GroupId group) => world.UntilAsync(async () =>
        ReplicaOf(store, group) is var replica && (replica.Status.IsLeader || await Record.ExceptionAsync(
            () => replica.TransferLeadershipAsync(replica.Status.Replica, default).AsTask()) is null));

    /// <summary>Gives a region a goal, as soon as it and its stores are reported.</summary>
    public Task DecideAsync(ulong region, Goal goal) => world.UntilAsync(async () =>
        await Placement.ReadAsync(state => state.Regions.GetValueOrDefault(region)?.Report is { } report
            && report.Voters.All(state.Stores.ContainsKey) ? Decide.For(report, goal, "test") : null) is { } decision
        && await Record.ExceptionAsync(() => Placement.ProposeAsync(decision).AsTask()) is null);

    /// <summary>Changes the members of the placement group, which are the stores of the cluster.</summary>
    public Task ChangeAsync(MembershipChange change, Func<PlacementState, bool> isDone) => world.UntilAsync(async () =>
    {
        await Record.ExceptionAsync(() => Placement.Raft.ChangeMembershipAsync(change, default).AsTask());
        return await Placement.ReadAsync(isDone);
    });

    public Task RemoveAsync(ulong store) =>
        ChangeAsync(MembershipChange.Remove(new StoreId(store)), state => state.Stores[store].IsRemoved);

    /// <summary>Waits until the regions have these ranges, and no goal is left.</summary>
    public Task WaitForAsync(params string[] ranges) => WaitAsync(state =>
        state.Regions.Values.All(region => region.Goal is null) && state.Regions.Values
            .Select(region => region.Report?.Keys?.ToString()).OfType<string>().ToHashSet().SetEquals(ranges));

    public Task WaitAsync(
        Func<PlacementState, bool> isReached, [CallerArgumentExpression(nameof(isReached))] string what = "") =>
        world.UntilAsync(() => Placement.ReadAsync(isReached).AsTask(), what);
}
