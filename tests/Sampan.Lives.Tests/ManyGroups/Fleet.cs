using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Members;
using Sampan.Model;
using Sampan.Simulation.Network;

namespace Sampan.Lives.Tests.ManyGroups;

/// <summary>Stores whose groups have different members, and whose settings change only when a test says so.</summary>
internal sealed class Fleet
{
    private readonly World _world;
    private readonly SortedDictionary<ulong, Instance> _instances = [];

    /// <summary>Starts the founders of a version that declares the groups from 1 to the given one.</summary>
    public Fleet(World world, int founders, ulong version = 0)
    {
        _world = world;
        Version = version;
        Founders = [.. Enumerable.Range(1, founders).Select(id => (ulong)id)];
        Listed = [.. Founders];
        world.Describe = () => _instances.Values.Select(one => one.Running?.Describe());
        world.Ended = () => _instances.Values.ToList().ForEach(one => one.Kill());
        Array.ForEach(Founders, Start);
        AwaitHealth(Founders);
    }

    public ulong Version { get; set; }

    public ulong[] Founders { get; }

    public List<ulong> Listed { get; }

    public IEnumerable<SampanStore> Running => _instances.Values.Select(one => one.Running).OfType<SampanStore>();

    public Instance this[ulong id] =>
        _instances.GetValueOrDefault(id) ?? (_instances[id] = new Instance(_world, id));

    public SampanGroups Declare()
    {
        var groups = new SampanGroups();
        groups.AddGroups<Journal>(100, 999).Command<Journal.Append>("append").Query<Count>("count");
        for (var group = 1UL; group <= Version; group++)
        {
            groups.AddGroup<Journal>(group).Command<Journal.Append>("append");
        }

        return groups;
    }

    public SampanOptions SettingsOf(ulong id) => new()
    {
        Store = id,
        DataPath = Application.DataPath,
        Founders = Founders,
        Stores = Listed.ToDictionary(one => one, one => ListedStores.AddressOf(new(one))),
    };

    public void Start(ulong id)
    {
        this[id].Start(SettingsOf(id), Declare());
        _world.Await(() => this[id].Running is not null);
    }

    public void Restart(ulong id)
    {
        this[id].Stop(isOrderly: true);
        Start(id);
    }

    public void AwaitHealth(params ulong[] stores) =>
        Array.ForEach(stores, id => _world.Repeat("become healthy", this[id].FindProblem));

    /// <summary>Repeats a call until it succeeds.</summary>
    public void Do(ulong id, Func<SampanStore, Task> call) => _world.Repeat("succeed", () => this[id].Call(call));

    public void Create(ulong id, ulong group, params ulong[] voters) => Do(id, store => voters is []
        ? store.Groups<Journal>().CreateAsync(group)
        : store.Groups<Journal>().CreateAsync(group, voters));

    /// <summary>Appends an entry, and returns its position.</summary>
    public int Append(ulong id, ulong group)
    {
        Do(id, store => store.Group<Journal>(group).ReadAsync(state => 0).AsTask());
        var position = -1;
        Assert.Null(this[id].Call(
            async store => position = await store.Group<Journal>(group).ProposeAsync(new Journal.Append(1))));
        return position;
    }

    /// <summary>The running stores that have a replica of a group.</summary>
    public ulong[] Holders(ulong group) =>
        [.. Running.Where(store => store.Raft.TryGet(new GroupId(group), out _)).Select(store => store.Options.Store)];

    /// <summary>Checks that the replicas of a group are its three voters, and have one history.</summary>
    public void AssertIsOneGroup(ulong group)
    {
        _world.Await(() => Holders(group).Length >= 3);
        _world.Pass(TimeSpan.FromSeconds(3));
        var holders = Holders(group);
        Assert.Equal(3, holders.Length);
        var known = holders.Select(id => this[id].Running!.Group<Journal>(group).Raft.Status.Configuration);
        Assert.All(known, members => Assert.Equal(holders, StoreList.VotersOf(members)));
        var first = Append(holders[0], group);
        Assert.Equal([first + 1, first + 2], holders[1..].Select(id => Append(id, group)));
    }

    internal sealed record Count : IQuery<Journal, int>
    {
        public int Read(Journal state) => state.Entries.Count;
    }
}
