using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Network;

namespace Sampan.Lives.Tests.Deployments;

/// <summary>The stores of a shop, and customers that check every answer against all earlier ones.</summary>
internal sealed class ShopCluster
{
    private readonly World _world;
    private readonly Dictionary<Instance, Release> _releases = [];
    private readonly SortedDictionary<int, string?> _answers = [];
    private int? _overdraft;
    private int _lastId;
    private int _open;

    public ShopCluster(World world, int stores, bool isOnDisk)
    {
        IsOnDisk = isOnDisk;
        _world = world;
        Members = [.. Enumerable.Range(1, stores).Select(id => new Instance(world, (ulong)id))];
        Settings = new()
        {
            DataPath = Application.DataPath,
            Stores = Addresses,
            Founders = [.. Addresses.Keys],
        };
        world.Describe = () => Members.Select(member => member.Running?.Describe());
        world.Ended = () => Members.ForEach(member => member.Kill());
    }

    public List<Instance> Members { get; }

    public bool IsOnDisk { get; }

    public SampanOptions Settings { get; set; }

    /// <summary>Whether customers pay in the background.</summary>
    public bool IsBusy { get; set; }

    /// <summary>Whether customers use the tip and the new kind of payment wherever a version offers them.</summary>
    public bool UsesNewFeatures { get; set; } = true;

    /// <summary>Whether the life fails as soon as a store refuses the group.</summary>
    public bool ForbidsRefusals { get; set; }

    /// <summary>Why some store refuses the group until an operator acts; null if none does.</summary>
    public string? Refusal => Members.Select(RefusalOf).FirstOrDefault(reason => reason is not null);

    private Dictionary<ulong, string> Addresses =>
        Members.ToDictionary(one => one.Id, one => ListedStores.AddressOf(new StoreId(one.Id)));

    public static string? RefusalOf(Instance member) =>
        member.Running is { IsStarted: true } store && store.Host.StatusOf(new(1)) is { IsRemoved: false } status
            ? store.FailureOf(status)
            : null;

    public static Task AddAsync(SampanStore store, Instance added)
    {
        var raft = store.Host.ReplicaOf(new(1))!;
        var members = raft.Status.Configuration;
        return members.Members.ToArray().Any(one => one.Store.Value == added.Id && members.IsVoter(one.Replica))
            ? Task.CompletedTask
            : raft.ChangeMembershipAsync(MembershipChange.AddVoter(new StoreId(added.Id)), default).AsTask();
    }

    public Release ReleaseOf(Instance member) => _releases[member];

    public Release.IShop ShopOf(Instance member) => _releases[member].CreateShop(IsOnDisk);

    /// <summary>Lists one more store, but does not start it.</summary>
    public Instance Add()
    {
        Members.Add(new Instance(_world, (ulong)Members.Count + 1));
        Settings = Settings with { Stores = Addresses };
        Members.ForEach(member => member.Running?.SetStores(Addresses));
        return Members[^1];
    }

    public void Start(Instance member, Release release, string? accepted = null)
    {
        var groups = new SampanGroups { Services = member.Services };
        (_releases[member] = release).CreateShop(IsOnDisk).Declare(groups);
        member.Start(Settings with { Store = member.Id, AcceptChanges = accepted }, groups);
        _world.Await(() => member.Running is not null);
    }

    public void KeepPaying()
    {
        if (ForbidsRefusals && Refusal is { } refusal)
        {
            _world.Fail($"A correct application is refused: {refusal}");
        }

        if (IsBusy && _world.Choose(Members) is { Running: { } store } member)
        {
            var greets = !_releases[member].StopsGreeting && _world.Random.Chance(1, 5);
            var call = greets ? ShopOf(member).GreetAsync(store) : PayAsync(member, store);
            _world.Observe(call, failure => failure is RaftException);
        }

        _world.Plan(_world.UpTo(_world.Choose([0.02, 0.4])), KeepPaying);
    }

    /// <summary>Pays. Without an amount, the customer may also use a new feature.</summary>
    public async Task<string?> PayAsync(Instance member, SampanStore store, int? amount = null)
    {
        var (id, release) = (++_lastId, _releases[member]);
        var isCurious = amount is null && UsesNewFeatures && _world.Random.Chance(1, 2);
        var kind = isCurious && release.AppendsKind ? "Voucher" : _world.Choose(["Card", "Cash"]);
        var tip = isCurious && release.AddsTip ? _world.Choose([-1, 7]) : 0;
        _open++;
        try
        {
            return _answers[id] = await ShopOf(member).PayAsync(
                store, id, amount ?? (_world.Random.NextBelow(400) - 180), kind, tip);
        }
        finally
        {
            _open--;
        }
    }

    /// <summary>Stops the customers, and waits until their last requests have ended or timed out.</summary>
    public void Pause()
    {
        IsBusy = false;
        _world.RunUntil(() => _open == 0, Settings.RequestTimeout + TimeSpan.FromSeconds(1));
    }

    /// <summary>Reads a store, which must know every answer. Returns why it does not serve.</summary>
    public string? Check(Instance member) => member.Call(async store =>
    {
        var expected = _answers.ToArray();
        var (overdraft, _, receipts) = await ShopOf(member).ReadAsync(store);
        if (expected.Any(answer => receipts.GetValueOrDefault(answer.Key) != answer.Value))
        {
            var (id, answer) = expected.First(one => receipts.GetValueOrDefault(one.Key) != one.Value);
            _world.Fail(
                $"Store {member.Id} has rewritten payment {id} from {answer} to {receipts.GetValueOrDefault(id)}.");
        }

        if (expected.Length > 0 && (_overdraft ??= overdraft) != overdraft)
        {
            _world.Fail($"Store {member.Id} has changed the overdraft to {overdraft}.");
        }
    });

    /// <summary>Waits until these stores serve. Returns a refusal that comes first.</summary>
    public string? AwaitService(params IEnumerable<Instance> members)
    {
        foreach (var member in members)
        {
            _world.Repeat(
                $"use store {member.Id}", () => Check(member) is { } obstacle && Refusal is null ? obstacle : null);
        }

        return Refusal;
    }
}
