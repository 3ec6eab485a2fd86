using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.Model;
using Sampan.Placement.Rules;

namespace Sampan.Lives.Tests.Members;

/// <summary>Writes send messages while members crash, leaders change, regions move and backups are restored.</summary>
internal sealed class Outbox
{
    private const int Events = 6;

    private readonly World _world;
    private readonly Administrator _admin;
    private readonly Statements _statements;

    public Outbox(World world, Administrator admin)
    {
        _world = world;
        _admin = admin;
        _statements = new Statements(world, Cluster);
        Cluster.Loads.RemoveAll(load => load is not EtcdKeys);
        Cluster.Loads.Add(_statements);
        Array.ForEach(_statements.Topics, topic => Cluster.Do("create a topic", topic.CreateAsync));
        Cluster.Do("write", _statements.WriteAsync);
        Cluster.ChangeRegion();
    }

    private Cluster Cluster => _admin.Cluster;

    public static void Run(World world)
    {
        var admin = Lifetime.Prepare(world).Found(world.Choose([1, 3, 3, 3]));
        var outbox = new Outbox(world, admin);
        var faults = new Lifetime(world, admin);
        Action[] always = [outbox.ChangeRegions, outbox.CrashRelay, faults.RestartAll, faults.Restore];
        Action[] ofThree = [outbox.ChangeLeader, outbox.CrashRelay, outbox.IsolateRelay, faults.Replace];
        for (var i = 0; i < Events; i++)
        {
            var next = world.Choose<Action>([.. always, .. admin.Cluster.Members.Count < 3 ? [] : ofThree]);
            world.Note(next.Method.Name);
            outbox.KeepRushing(until: world.Now + world.UpTo(3));
            outbox.Rush();
            faults.PlanFault();
            next();
            admin.Cluster.AssertServes(admin.Cluster.Members);
            admin.Cluster.AwaitNoProblem();
        }

        admin.Cluster.Do("see all rows deleted", async member =>
            RefusedException.Unless(await member.Keys.CountAsync(OutboxKeys.Prefix) == 0, "a row is left"));
    }

    /// <summary>Returns the member that runs the relay, and its region.</summary>
    public static (Node Member, GroupId Region) AwaitRelay(World world, Cluster cluster)
    {
        var leaders =
            from node in cluster.Members
            from region in node.Running?.Core.Regions.Machines.All ?? []
            where region.Value.Report.Serves(OutboxKeys.Next.Span) && node.StatusOf(region.Key)?.IsLeader == true
            select (node, region.Key);
        world.Await(leaders.Any);
        return leaders.First();
    }

    private void ChangeRegions()
    {
        Cluster.ChangeRegion(OutboxKeys.Prefix);
        Rush();
        Cluster.ChangeRegion();
    }

    private void CrashRelay()
    {
        var (relay, _) = AwaitRelay(_world, Cluster);
        Rush();
        if (relay.Running is not null)
        {
            relay.Restart();
        }
    }

    private void ChangeLeader()
    {
        var (_, region) = AwaitRelay(_world, Cluster);
        Rush();
        Cluster.Lead(_world.Choose(Cluster.Members), region);
    }

    // The former relay continues with the rows that it has read.
    private void IsolateRelay()
    {
        var (relay, _) = AwaitRelay(_world, Cluster);
        Rush();
        _world.CutOff([relay.Computer]);
        _world.Pass(_world.UpTo(5));
        Rush();
        _world.Heal();
    }

    // Returns while the writes and their messages are on their way.
    private void Rush()
    {
        Begin();
        _world.Pass(_world.UpTo(_world.Choose([0.003, 0.03, 0.2])));
    }

    private void KeepRushing(DateTimeOffset until)
    {
        if (_world.Now < until)
        {
            Begin();
            _world.Plan(_world.UpTo(0.5), () => KeepRushing(until));
        }
    }

    private void Begin()
    {
        for (var left = _world.Choose([2, 4, 8]); left > 0; left--)
        {
            if (_world.Choose(Cluster.Members).Running is { } member)
            {
                _world.Observe(_statements.WriteAsync(member), failure => Node.RefusalOf(failure) is not null);
            }
        }
    }
}
