using Sampan.Etcd.Machine;
using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Placement.State;
using Sampan.Queue.Hosting;

namespace Sampan.Lives.Tests.Members;

/// <summary>Loses the majority of five or more members, and checks that nothing that a survivor had is lost.</summary>
internal sealed class LostMajority(World world, Administrator admin)
{
    // Whether keys have moved while a survivor was behind, so that the survivors may have them in no region.
    private bool _hasMoved;

    private Cluster Cluster => admin.Cluster;

    public static void Run(World world)
    {
        var admin = Lifetime.Prepare(world).Found(world.Choose([5, 5, 5, 7])).UseAllParts();
        if (world.Random.Chance(2, 3))
        {
            admin.KeepThreeVoters().Cluster.AssertLikeNew();
        }

        var faults = new Lifetime(world, admin);
        faults.PlanFault();
        new LostMajority(world, admin).LoseMajority();
        faults.PlanFault();
        admin.Cluster.AssertLikeNew();
    }

    public void LoseMajority()
    {
        var survivors = world.Shuffle(Cluster.Members)[..(Cluster.Members.Count / 2)];
        var lost = Cluster.Members.Except(survivors).ToArray();
        world.Pass(TimeSpan.FromSeconds(0.5) + world.UpTo(2));
        if (world.Random.Chance(2, 3))
        {
            LetLag(survivors[0], survivors);
        }

        var (begun, had) = (world.Now, FindApplied(survivors));
        var lacked = FindApplied(lost).Keys.Except(had.Keys).Select(RegionNumber.Of).ToArray();
        Array.ForEach(lost, member => member.Kill());
        world.Heal();
        admin.KeepOnly(survivors);
        Recover(survivors);
        var losses = admin.CompleteRecovery(begun);

        var mayLoseKeys = lacked.Any(region => !RegionNumber.IsQueue(region)) || _hasMoved;
        Assert.True(mayLoseKeys || !losses.Contains(DataLoss.Keys), "Keys are lost, although each region survived.");
        Assert.True(
            lacked.Any(RegionNumber.IsQueue) || losses.TrueForAll(loss => loss.Partitions is null),
            "Messages are lost, although each queue region survived.");
        world.Repeat("continue each log", () => FindShorterLog(had, survivors));
        ReturnLost(world.Choose(lost));
    }

    /// <summary>Cuts one survivor off. The records that reach the others meanwhile must survive.</summary>
    public void LetLag(Node behind, Node[] survivors)
    {
        world.CutOff([behind.Computer]);
        var others = Cluster.Members.Except([behind]).ToArray();
        var versions = SumVersions(others);
        Cluster.Loads.ForEach(load => world.Repeat("write", () => world.Choose(others).Call(load.WriteAsync)));
        var marks = Cluster.Loads.ConvertAll(load => (Load: load, Mark: load.PrepareMark()));
        var needed = FindApplied(others);
        world.Pass(TimeSpan.FromSeconds(0.5) + world.UpTo(1));

        var had = FindApplied(survivors);
        var lacking = needed.Where(group => had.GetValueOrDefault(group.Key) < group.Value).Select(one => one.Key);
        marks.FindAll(one => !lacking.Any(group => Uses(one.Load, group))).ForEach(one => one.Mark());
        _hasMoved = SumVersions(others) != versions;
    }

    // Each survivor starts at any time after its command, which the operator may repeat.
    private void Recover(Node[] survivors)
    {
        var all = Administrator.Describe(survivors);
        foreach (var survivor in world.Shuffle(survivors))
        {
            do
            {
                survivor.Kill();
                var (code, output) = admin.RunRecover(survivor, world.Shuffle(all));
                Assert.True(code == 0, $"The recovery has failed: {output}");
                admin.Start([survivor]);
            }
            while (world.Random.Chance(1, 4));
        }
    }

    private void ReturnLost(Node lost)
    {
        lost.MayFail = true;
        lost.Start();
        world.Repeat("exclude a lost member", () => lost.Exit is null ? $"{lost.Name} still runs" : null);
    }

    // A region that the rescue has copied to another one no longer exists.
    private static string? FindShorterLog(Dictionary<GroupId, ulong> had, Node[] survivors)
    {
        var present = FindApplied(survivors);
        var copied = survivors.SelectMany(one => one.Running?.Core.Regions.Replicas.State.LostRegions ?? []);
        return had.ExceptBy(copied.Select(RegionNumber.ToGroup), group => group.Key)
            .Where(group => present.GetValueOrDefault(group.Key) <= group.Value)
            .Select(group => $"group {group.Key} has not continued after index {group.Value}").FirstOrDefault();
    }

    private static Dictionary<GroupId, ulong> FindApplied(Node[] members) => members
        .SelectMany(member => member.Running?.Core.Host.Groups.List() ?? []).Select(group => group.Status)
        .Where(status => status.AppliedIndex > 0 && status.Configuration.Contains(status.Replica))
        .GroupBy(status => status.Group).ToDictionary(all => all.Key, all => all.Max(status => status.AppliedIndex));

    private static decimal SumVersions(Node[] members) => members
        .SelectMany(member => member.Running?.Core.Regions.Machines.All ?? [])
        .GroupBy(region => region.Key).Sum(all => (decimal)all.Max(region => region.Value.Report.Version));

    private static bool Uses(Load load, GroupId group) => load switch
    {
        EtcdKeys => group == EtcdGroup.Id,
        Commits => group == CatalogAccess.Id,
        Messages => RegionNumber.IsQueue(RegionNumber.Of(group)),
        _ => RegionNumber.Of(group) > 0 && !RegionNumber.IsQueue(RegionNumber.Of(group)),
    };
}
