using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Placement.Commands;
using Sampan.Simulation.Network;

namespace Sampan.Lives.Tests.Sagas;

/// <summary>
/// The life <c>sagas</c>: customers pay while instances are deployed, killed and frozen, stores fail, and regions
/// split, merge and move. <see cref="Audit"/> checks each payment.
/// </summary>
internal sealed class Marketplace
{
    private const int Rounds = 6, Stores = 4;
    private const ulong DatabaseStore = 9;

    private readonly World _world;
    private readonly KeyValueCluster _cluster;
    private readonly KeyValueStore _database;
    private readonly RegionChanges _regions;
    private readonly Bank _bank;
    private readonly Customers _customers;
    private readonly List<PaymentService> _running = [];
    private int _instances;
    private int _version;

    private Marketplace(World world, KeyValueCluster cluster, KeyValueStore database)
    {
        _world = world;
        _cluster = cluster;
        _database = database;
        _regions = new RegionChanges(world, cluster);
        _bank = new Bank(world);
        _customers = new Customers(world, _bank, _running);
    }

    private int RunningVersion => _running.Max(service => service.Version);

    public static void Run(World world)
    {
        // The database of the application is a cluster of its own, so its transactions commit during an outage.
        var database = new Instance(world, DatabaseStore) { Placement = new() };
        database.Start(
            new SampanOptions
            {
                DataPath = Application.DataPath,
                Store = DatabaseStore,
                Stores = new Dictionary<ulong, string> { [DatabaseStore] = ListedStores.AddressOf(new(DatabaseStore)) },
                Founders = [DatabaseStore],
            },
            version: 0);
        world.Await(() => database.Running is not null);
        KeyValueCluster.Run(world, Stores, cluster =>
        {
            world.Ended += () => database.Kill();
            return new Marketplace(world, cluster, database.Running!.KeyValues()).LiveAsync();
        });
    }

    private async Task LiveAsync()
    {
        _world.Describe = () => _bank.Payments.Values.Select(payment => payment.ToString());
        await _cluster.Placement.ProposeAsync(new PauseDecisions(DateTimeOffset.MaxValue));
        await _cluster.WaitAsync(state => state.Stores.Count == Stores && state.Regions.Count > 0);
        await StartAsync(version: 0);
        await StartAsync(version: 0);
        var applications = _world.Shuffle<Func<Task>>(
            [DeployAsync, DeployAsync, CrashAsync, FreezeAsync, RollBackAsync, JumpClockAsync]);
        var regions = _world.Shuffle<Func<Task>>([SplitAsync, SplitAsync, MoveAsync, MoveAsync, MergeAsync]);
        var faults = _world.Shuffle<Func<Task>>(
            [StopClusterAsync, KillStoreAsync, CutOffAsync, DisturbLinksAsync, DisturbBankAsync, FloodAsync]);
        for (var round = 0; round < Rounds; round++)
        {
            Func<Task>[] events = [applications[round], round == 0 ? SplitAsync : regions[round - 1], faults[round]];
            var running = Task.WhenAll(events.Select(BeginAsync));
            while (!running.IsCompleted)
            {
                _customers.Order(_running.Count == 0 ? 0 : RunningVersion);
                await _world.PassAsync(_world.UpTo(2));
            }

            await running;
            if (_world.Random.Chance(1, 3))
            {
                await RequireProgressAsync();
            }
        }

        await FinishAsync();
    }

    private async Task BeginAsync(Func<Task> begin)
    {
        await _world.PassAsync(_world.UpTo(5));
        _world.Note(begin.Method.Name);
        await begin();
    }

    // No instance starts meanwhile, because a new one would find the sagas that the others have forgotten.
    private async Task RequireProgressAsync()
    {
        _world.Note("All payments must finish");
        var open = _bank.Payments.Values.Where(payment => payment.Version <= RunningVersion).ToList();
        var all = Task.WhenAll(open.Select(payment => payment.Customer));
        await Task.WhenAny(all, _world.PassAsync(TimeSpan.FromSeconds(90)));
        Assert.True(all.IsCompleted, $"A saga is forgotten. {open.Find(payment => !payment.Customer.IsCompleted)}");
    }

    private async Task FinishAsync()
    {
        await RequireProgressAsync();
        if (RunningVersion < _version)
        {
            await StartAsync(_version);
            await RequireProgressAsync();
        }

        Assert.Empty(await ListAsync(SagaSelection.Open));
        Assert.Empty(await ListAsync(SagaSelection.Failing));
        Assert.Equal(_bank.Payments.Keys.Order(StringComparer.Ordinal), await ListAsync(SagaSelection.Finished));
        Assert.Empty(await _cluster[1].KeyValues().ScanKeysAsync("/sampan/sagas/payment/alarms/").ToListAsync());

        // Calls that are still on their way to the bank must change nothing.
        await _world.PassAsync(TimeSpan.FromSeconds(10));
        _bank.Payments.Values.ToList().ForEach(Audit.Check);
        var paid = _bank.Payments.Values.Count(payment => payment.End?.State == SagaState.Succeeded);
        _world.Note($"{paid} of {_bank.Payments.Count} payments are paid");
    }

    private async Task<List<string>> ListAsync(SagaSelection selection)
    {
        List<string> ids = [];
        string? position = null;
        do
        {
            var page = await _customers.CallAsync(0, api => api.ListAsync(selection, position));
            ids.AddRange(page.Sagas.Select(saga => saga.Id));
            position = page.Next;
        }
        while (position is not null);

        return [.. ids.Order(StringComparer.Ordinal)];
    }

    private Task StartAsync(int version)
    {
        var service = new PaymentService(_world, _cluster, _database, _bank, version) { Name = $"app-{++_instances}" };
        _world.Note($"  start {service.Name}, version {version}, clock {service.Process.ClockError}");
        _running.Add(service);
        return service.StartAsync();
    }

    private async Task ReplaceAsync(PaymentService old, int version)
    {
        await StartAsync(version);
        await _world.PassAsync(_world.UpTo(6));
        _world.Note($"  stop {old.Name}");
        _running.Remove(old);
        await old.StopAsync();
    }

    // An old instance can remain until a later deployment.
    private async Task DeployAsync()
    {
        _version = Math.Min(_version + 1, PaymentSaga.VersionMax);
        foreach (var old in _world.Shuffle(_running).Take(1 + _world.Random.NextBelow(2)))
        {
            await ReplaceAsync(old, _version);
        }
    }

    private Task RollBackAsync() => ReplaceAsync(_world.Choose(_running), Math.Max(_version - 1, 0));

    private async Task CrashAsync()
    {
        var service = await ChooseDuringCallAsync();
        service.Dispose();
        _running.Remove(service);
        await _world.PassAsync(_world.UpTo(10));
        await StartAsync(service.Version);
    }

    private async Task FreezeAsync()
    {
        var duration = _world.UpTo(_world.Choose([10, 40]));
        (await ChooseDuringCallAsync()).Process.Freeze(duration);
        await _world.PassAsync(duration);
    }

    private async Task<PaymentService> ChooseDuringCallAsync()
    {
        for (var i = 0; i < 4; i++)
        {
            _customers.Order(RunningVersion);
        }

        await _world.PassAsync(_world.UpTo(0.3));
        var service = _world.Choose(_running);
        _world.Note($"  {service.Name} is chosen");
        return service;
    }

    private Task JumpClockAsync()
    {
        var service = _world.Choose(_running);
        service.Process.ClockError = service.DrawClockError();
        return _world.PassAsync(TimeSpan.FromSeconds(5));
    }

    // A boundary inside a bucket separates records from their entries in the index.
    private Task SplitAsync() => _regions.SplitAsync(
        from bucket in Customers.Buckets
        from tail in (string[])["", "e", "id/p5"]
        select $"/sampan/sagas/{PaymentSaga.Name}/b/{bucket:x2}/{tail}");

    private Task MergeAsync() => _regions.MergeAsync();

    private Task MoveAsync() => _regions.MoveAsync(Stores);

    // The outage begins shortly before an approval times out. The administrator works through store 1.
    private async Task StopClusterAsync()
    {
        var payment = _customers.Order(version: 0);
        await Task.WhenAny(_customers.AwaitCallAsync(payment, "reserve"), _world.PassAsync(TimeSpan.FromSeconds(5)));
        await _world.PassAsync(PaymentSaga.CoolOff + PaymentSaga.ApprovalTime - _world.UpTo(_world.Choose([0.1, 3])));
        await KillAsync([2, 3, 4]);
    }

    private Task KillStoreAsync() => KillAsync([_world.Choose<ulong>([2, 3, 4])]);

    private async Task KillAsync(ulong[] stores)
    {
        Array.ForEach(stores, _cluster.Kill);
        await _world.PassAsync(_world.UpTo(12));
        await Task.WhenAll(stores.Select(_cluster.StartAsync));
    }

    private async Task CutOffAsync()
    {
        _world.CutOff(_world.Shuffle<ulong>([1, 2, 3, 4]).Take(_world.Choose([1, 2])).Select(_cluster.ComputerOf));
        await _world.PassAsync(_world.UpTo(12));
        _world.Heal();
    }

    private async Task DisturbLinksAsync()
    {
        for (var second = 0; second < 10; second++)
        {
            _running.ForEach(service => service.Link.IsFlaky = true);
            await _world.PassAsync(TimeSpan.FromSeconds(1));
        }

        _running.ForEach(service => service.Link.IsFlaky = false);
    }

    private async Task DisturbBankAsync()
    {
        _bank.IsFlaky = true;
        await _world.PassAsync(TimeSpan.FromSeconds(15));
        _bank.IsFlaky = false;
    }

    // Some buckets then have more due sagas than one read returns.
    private Task FloodAsync()
    {
        for (var i = _world.Choose([10, 70]); i > 0; i--)
        {
            _customers.Order(version: 0);
        }

        return Task.CompletedTask;
    }
}
