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

    public ShopCluster(World world, int stores, string defaults)
    {
        _world = world;
        Members = [.. Enumerable.Range(1, stores).Select(id => new Instance(world, (ulong)id))];
        Settings = new()
        {
            Defaults = defaults,
            Strict = true,
            DataPath = Application.DataPath,
            Stores = Members.ToDictionary(one => one.Id, one => ListedStores.AddressOf(new StoreId(one.Id))),
        };
        world.Describe = () => Members.Select(member => member.Running?.Describe());
        world.Ended = () => Members.ForEach(member => member.Kill());
    }

    public List<Instance> Members { get; }

    public SampanOptions Settings { get; set; }

    /// <summary>Whether customers pay in the background.</summary>
    public bool IsBusy { get; set; }

    /// <summary>Why some store refuses the group until an operator acts; null if none does.</summary>
    public string? Refusal => Members.Select(RefusalOf).FirstOrDefault(reason => reason is not null);

    public static string? RefusalOf(Instance member) =>
        member.Running?.Host.StatusOf(new(1)) is { } status ? member.Running.FailureOf(status) : null;

    public Release.IShop ShopOf(Instance member) => _releases[member].CreateShop();

    public void Start(Instance member, Release release, string? accepted = null)
    {
        var groups = new SampanGroups();
        (_releases[member] = release).CreateShop().Declare(groups);
        member.Start(Settings with { Store = member.Id, AcceptChanges = accepted }, groups);
        _world.Await(() => member.Running is not null);
    }

    public void KeepPaying()
    {
        if (IsBusy && _world.Choose(Members) is { Running: { } store } member)
        {
            _world.Observe(PayAsync(member, store), failure => failure is RaftException);
        }

        _world.Plan(_world.UpTo(_world.Choose([0.02, 0.4])), KeepPaying);
    }

    public async Task<string?> PayAsync(Instance member, SampanStore store, int? amount = null)
    {
        var id = ++_lastId;
        _open++;
        try
        {
            return _answers[id] = await ShopOf(member).PayAsync(
                store, id, amount ?? (_world.Random.NextBelow(400) - 180), _world.Choose(["Card", "Cash"]));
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
