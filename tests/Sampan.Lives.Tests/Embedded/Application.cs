using Sampan.Lives.Tests.Machines;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Network;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>The instances of an application, their shared settings, and the clients that keep writing.</summary>
internal sealed class Application(World world)
{
    public const string DataPath = "/store";

    private const int TenantsMax = 2;

    private readonly List<Instance> _all = [];
    private ulong _nextTenant = Instance.FirstTenant;

    /// <summary>The instances that the settings list.</summary>
    public List<Instance> Members { get; } = [];

    public SortedDictionary<ulong, Receipts> Groups { get; } = [];

    public SampanOptions Settings { get; set; } = new() { DataPath = DataPath };

    public IJournals Journals { get; set; } = IJournals.InMemory;

    public ulong Version { get; private set; }

    public ulong[] Ids => [.. Members.Select(member => member.Id)];

    private Dictionary<ulong, string> Addresses => Ids.ToDictionary(id => id, id => ListedStores.AddressOf(new(id)));

    public static Application In(World world)
    {
        var application = new Application(world);
        world.Describe = () => application.Members.Select(member => member.Running?.Describe());
        world.Ended = () => application._all.ForEach(instance => instance.Kill());
        return application;
    }

    public SampanOptions SettingsOf(Instance instance) => Settings with { Store = instance.Id, Stores = Addresses };

    /// <summary>Lists an instance with a new ID, but does not start it.</summary>
    public Instance Add()
    {
        _all.Add(new Instance(world, (ulong)_all.Count + 1) { Journals = Journals });
        Members.Add(_all[^1]);
        Members.ForEach(member => member.Running?.SetStores(Addresses));
        return _all[^1];
    }

    public void Remove(Instance instance)
    {
        instance.Kill();
        Members.Remove(instance);
        Members.ForEach(member => member.Running?.SetStores(Addresses));
    }

    /// <summary>Later starts declare one more group, which the current members found.</summary>
    public void Release()
    {
        Groups.Add(++Version, new Receipts(world, Version, Journals));
        Settings = Settings with { Founders = Ids };
    }

    /// <summary>Starts an instance. If it refuses to be a founder, the operator corrects that setting.</summary>
    public void Start(Instance instance)
    {
        try
        {
            instance.Start(SettingsOf(instance), Version);
        }
        catch (Exception refusal) when (refusal.Message.StartsWith("Founders ", StringComparison.Ordinal))
        {
            instance.Kill();
            instance.Start(SettingsOf(instance) with { Founders = [.. Ids.Except([instance.Id])] }, Version);
        }
    }

    public void KeepWriting()
    {
        if (world.Choose(Members).Running is { } store)
        {
            var receipts = world.Choose(Groups.Values);
            _ = WriteAsync(
                world.Choose<Func<SampanStore, Task>>(
                [
                    receipts.WriteAsync, receipts.WriteBurstAsync, receipts.WriteAndSettleAsync,
                    receipts.WriteWithIdAsync,
                ]),
                store);
        }

        world.Plan(world.UpTo(0.5), KeepWriting);
    }

    /// <summary>Checks that the cluster does everything that a new one does.</summary>
    public void AssertLikeNew()
    {
        world.Note("check");
        AssertServes(Members);
        var tenant = _nextTenant++;
        foreach (var member in world.Shuffle(Members))
        {
            world.Repeat(
                $"create group {tenant}", () => member.Call(store => Journals.CreateAsync(store, tenant, Ids)));
        }

        Groups.Add(tenant, new Receipts(world, tenant, Journals));
        if (Groups.Remove(tenant - TenantsMax))
        {
            world.Repeat($"delete group {tenant - TenantsMax}", () =>
                world.Choose(Members).Call(store => Journals.DeleteAsync(store, tenant - TenantsMax)));
        }

        AssertServes(Members);
        if (Members.Count >= 3 && world.Random.Chance(1, 2))
        {
            var lost = world.Choose(Members);
            lost.Stop();
            AssertServes([.. Members.Except([lost])]);
            Start(lost);
            AssertServes(Members);
        }

        Members.ForEach(member => world.Repeat("become healthy", member.FindProblem));
    }

    /// <summary>Repeats a change of the members through other instances, until they report the wanted state.</summary>
    public void Change(ulong group, MembershipChange change, Func<Configuration, bool> isDone)
    {
        var others = Members.Where(one => change.Steps.All(step => step.Member.Store.Value != one.Id)).ToArray();
        world.Note($"  change the members of group {group}");
        world.Repeat($"change the members of group {group}", () => world.Choose(others).Call(async store =>
        {
            await Groups[group].WriteAsync(store);
            var raft = Journals.RaftOf(store, group);
            if (raft.Status.Configuration.IsJoint || !isDone(raft.Status.Configuration))
            {
                await raft.ChangeMembershipAsync(change, CancellationToken.None);
            }
        }));
    }

    private void AssertServes(IReadOnlyList<Instance> instances)
    {
        foreach (var (group, receipts) in Groups)
        {
            var replicas = new List<int[]>();
            foreach (var instance in instances)
            {
                world.Repeat($"use group {group}", () => instance.Call(async store =>
                {
                    await receipts.WriteAsync(store);
                    replicas.Add(await receipts.ReadAsync(store));
                }));
            }

            receipts.Compare(replicas);
        }
    }

    private async Task WriteAsync(Func<SampanStore, Task> write, SampanStore store)
    {
        // An instance of an earlier version does not know the newest group.
        if (store.Find(new GroupId(Version)) is not null
            && await Record.ExceptionAsync(() => write(store)) is { } failure and not RaftException)
        {
            world.Fail($"A write has thrown: {failure}");
        }
    }
}
