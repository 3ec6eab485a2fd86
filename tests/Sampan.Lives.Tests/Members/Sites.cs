using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Server.Endpoints;

namespace Sampan.Lives.Tests.Members;

/// <summary>Moves a cluster to a second site, as planned or after the loss of the first one.</summary>
internal sealed class Sites(World world, Administrator admin)
{
    /// <summary>Begins more requests before each critical step.</summary>
    public Action Disturb { get; init; } = () => { };

    /// <summary>Lets time pass while the learner renews its recovery point.</summary>
    public Action<TimeSpan> Pass { get; init; } = world.Pass;

    private Cluster Cluster => admin.Cluster;

    public void SwitchSites()
    {
        var old = world.Shuffle(Cluster.Members);
        admin.Promote(AddLearner());
        admin.Add(Cluster.CreateNode());
        admin.Add(Cluster.CreateNode());
        Array.ForEach(old, admin.Remove);
    }

    /// <summary>The site with all voters is lost while the learner catches up, and every sum stays exact.</summary>
    public void LoseSite()
    {
        var learner = AddLearner();
        Pass(world.UpTo(2));
        Disturb();
        Interrupt(learner, restarts: world.Random.Chance(1, 2));
        Transfer(10);
        if (world.Random.Chance(1, 2))
        {
            Disturb();
            Cluster.ChangeRegion();
        }

        Disturb();
        Transfer(10);
        world.Pass(world.UpTo(3));
        Disturb();
        CatchUpInPart(learner);
        world.Pass(world.UpTo(world.Choose([0.0001, 0.01, 2])));
        Disturb();
        world.Plan(world.UpTo(20), () => (learner.Running is null ? null : learner)?.Restart());
        Recover(learner);
    }

    /// <summary>Adds a learner, which then has all transfers so far.</summary>
    public Node AddLearner()
    {
        var learner = admin.Add(Cluster.CreateNode(), isLearner: true);
        AwaitCaughtUp(learner);
        return learner;
    }

    public void AwaitCaughtUp(Node learner) => world.Repeat("let the learner catch up", () =>
        learner.Call(async member =>
        {
            Cluster.Loads.FindAll(load => load is Transfers or Payments).ForEach(load => load.MarkSafe());
            var missing = await new ClusterEndpoints(member.Core.Cluster, member.Core.Regions, learner.Id)
                .CheckLearnerAsync(default);
            RefusedException.Unless(missing.Length == 0, missing);
        }));

    public void Interrupt(Node learner, bool restarts)
    {
        world.CutOff([learner.Computer]);
        (restarts ? learner : null)?.Kill();
    }

    public void Transfer(int count)
    {
        for (var i = 0; i < count; i++)
        {
            Cluster.Do("transfer", Cluster.Transfers.WriteAsync);
        }
    }

    /// <summary>Ends an interruption, and returns when the first region of the learner has caught up.</summary>
    public void CatchUpInPart(Node learner)
    {
        if (learner.Computer.Process is null)
        {
            learner.Start();
            world.Await(() => learner.Running is not null);
        }

        var behind = ListRegions(learner).ToDictionary(region => region.Group, region => region.LastIndex);
        world.Heal();
        world.RunUntil(
            () => ListRegions(learner).Any(one => one.AppliedIndex > behind.GetValueOrDefault(one.Group) + 2),
            TimeSpan.FromSeconds(30));
    }

    /// <summary>Loses the first site now. Returns the output of <c>sampan recover</c>.</summary>
    public string Recover(Node learner)
    {
        var total = Cluster.Transfers.Total;
        Cluster.Members.ForEach(member => member.Kill());
        var output = admin.Recover(learner);
        Assert.True(Cluster.Transfers.Total == total, "The recovery has accepted a wrong total.");
        return output;
    }

    public static IEnumerable<GroupStatus> ListRegions(Node node) =>
        from replica in node.Running?.Core.Host.Groups.List() ?? []
        where RegionNumber.Of(replica.Id) is > 0 and var region && !RegionNumber.IsQueue(region)
        select replica.Status;
}
