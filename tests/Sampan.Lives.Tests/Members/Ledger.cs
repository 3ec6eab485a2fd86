using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.Testing.Workers;

namespace Sampan.Lives.Tests.Members;

/// <summary>A ledger with busy accounts loses its site during a rush of payments, and continues at another.</summary>
internal sealed class Ledger
{
    private readonly World _world;
    private readonly Administrator _admin;
    private readonly Payments _payments;

    public Ledger(World world, Administrator admin)
    {
        (_world, _admin, _payments) = (world, admin, new Payments(world));
        Cluster.Loads.RemoveAll(load => load is not (EtcdKeys or Transfers));
        Cluster.Loads.Add(_payments);
        Cluster.Do("transfer", Cluster.Transfers.WriteAsync);

        // The same key twice would merge the regions again, and payments within one region never share keys.
        foreach (var key in world.Shuffle(Transfers.Accounts).Take(2))
        {
            Cluster.ChangeRegion(key);
        }
    }

    private Cluster Cluster => _admin.Cluster;

    public static void Run(World world)
    {
        var admin = Lifetime.Prepare(world).Found(world.Choose([1, 1, 3]));
        var (ledger, faults) = (new Ledger(world, admin), new Lifetime(world, admin));
        if (world.Random.Chance(3, 4))
        {
            // Otherwise, the regions may begin to share keys while the learner is away.
            ledger.RushUntilKeysAreShared();
        }

        do
        {
            faults.PlanFault();
            ledger.KeepRushing(until: world.Now + world.UpTo(2));
            admin.Cluster.ChangeRegion();
            new Sites(world, admin) { Disturb = ledger.Rush, Pass = ledger.PayWithoutPause }.LoseSite();
            ledger.Check();
        }
        while (world.Random.Chance(1, 4));
    }

    public void RushUntilKeysAreShared() => _world.Repeat("share keys", () =>
    {
        Rush();
        var regions = Cluster.Members.SelectMany(member => member.Running?.Core.Regions.Machines.All ?? []);
        return regions.Any(region => region.Value.Deadlines.SharesNumbers) ? null : "no region shares keys";
    });

    // Returns while the payments are on their way.
    private void Rush()
    {
        _payments.Rush(Cluster.Members);
        _world.Pass(_world.UpTo(_world.Choose([0.001, 0.01, 0.1])));
    }

    // A recovery point then has unfinished writes. Slow disks keep the number of payments small.
    private void PayWithoutPause(TimeSpan duration)
    {
        var end = _world.Now + duration + TimeSpan.FromSeconds(0.5);
        Cluster.Members.ForEach(member => member.Computer.Sync = LatencyRange.Microseconds(2000, 30_000));
        for (var callers = _world.Choose([2, 4, 6]); callers > 0; callers--)
        {
            _world.Observe(PayAsync(_world.Choose(Cluster.Members)));
        }

        _world.RunUntil(() => _world.Now >= end, TimeSpan.FromMinutes(1));

        async Task PayAsync(Node node)
        {
            while (_world.Now < end && node.Running is { } member)
            {
                var failure = await Record.ExceptionAsync(() => _payments.WriteAsync(member));
                Assert.True(failure is null || Node.RefusalOf(failure) is not null, $"{failure}");
                await Task.Delay(TimeSpan.FromMilliseconds(1), member.Core.Time);
            }
        }
    }

    private void KeepRushing(DateTimeOffset until)
    {
        if (_world.Now < until)
        {
            _payments.Rush(Cluster.Members);
            _world.Plan(_world.UpTo(0.5), () => KeepRushing(until));
        }
    }

    private void Check()
    {
        Rush();
        Cluster.AssertServes(Cluster.Members);
        Cluster.AwaitNoProblem();
    }
}
