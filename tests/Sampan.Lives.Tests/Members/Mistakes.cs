using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Members;

/// <summary>Starts members that believe something wrong, and corrects the mistake a while later.</summary>
internal sealed class Mistakes(World world, Administrator admin)
{
    private Cluster Cluster => admin.Cluster;

    private List<Node> Members => Cluster.Members;

    public void StartWithWrongClock()
    {
        var (wrong, late) = world.Shuffle(Members) is [var first, var second, ..] ? (first, second) : default;
        admin.StopAll();
        if (world.Random.Chance(1, 3))
        {
            // A clock that has stood still during a long stop is not behind the log.
            world.Skip(TimeSpan.FromHours(8));
            Cluster.Loads[1..].ForEach(load => load.Forget(all: true));
        }

        wrong.Computer.ClockError = TimeSpan.FromHours(world.Choose([8, -8]));
        admin.Start(Members.Except([late]));
        world.Pass(world.UpTo(20));
        Cluster.Do("write etcd keys", Cluster.Loads[0].WriteAsync);
        Cluster.Loads.ForEach(load => Cluster.Do("read with a wrong clock", load.CheckAsync));
        Cluster.AwaitProblem("clock");
        late.Start();
        world.Pass(world.UpTo(5));
        wrong.Computer.ClockError = TimeSpan.Zero;
    }

    /// <summary>Someone makes a test cluster from copies of the disks, with other names, addresses and token.</summary>
    public void StartCopies()
    {
        admin.StopAll();
        var copies = Members.ConvertAll(member =>
        {
            var copy = Cluster.CreateNode();
            copy.Computer.CopyDisk(member.Computer);
            copy.Flags[Node.Token] = "test";
            copy.MayFail = true;
            return copy;
        });
        Administrator.List(copies, "existing");
        admin.Start(Members);
        admin.Start(copies);
        copies.ForEach(copy => copy.Call(member => EtcdKeys.PutAsync(member, "k/1", BitConverter.GetBytes(1))));
        world.Pass(world.UpTo(10));
        copies.ForEach(copy => copy.Kill());
    }

    /// <summary>Members learn of a recovery that excludes them, and restart while they cannot reach it.</summary>
    public void StartFencedSite()
    {
        var survivor = world.Choose(Members);
        var old = Members.Except([survivor]).ToList();
        old.ForEach(member => member.MayFail = true);
        world.CutOff([survivor.Computer]);
        admin.Recover(survivor);
        world.Heal();
        world.Repeat("fence the old site", () => old.Find(member => member.Exit is null)?.Name);

        world.CutOff([survivor.Computer]);
        admin.Start(old);
        AssertAcceptsNothing(old[0]);
        old.ForEach(member => member.Kill());
        world.Heal();
    }

    /// <summary>The oldest member loses its disk, and starts with the settings of its first start.</summary>
    public void StartWiped()
    {
        var wiped = Members[0];
        Members.Remove(wiped);
        wiped.Kill();
        wiped.Computer.Wipe();
        wiped.MayFail = true;
        var id = wiped.Id;
        wiped.Start();
        AssertAcceptsNothing(wiped);

        wiped.Kill();
        wiped.Id = id;
        admin.Remove(wiped);
        wiped.Start();
        AssertAcceptsNothing(wiped);

        wiped.Kill();
        wiped.Computer.Wipe();
        admin.Add(wiped);
    }

    /// <summary>One member returns to an old copy of its disk. The others have all writes, and replace it.</summary>
    public void StartOldDisk()
    {
        var (node, image) = (world.Choose(Members), Cluster.CreateNode().Computer);
        node.Stop();
        image.CopyDisk(node.Computer);
        node.Start();
        Cluster.AssertServes(Members);
        node.Stop();
        Members.Remove(node);
        Cluster.AssertServes(Members);

        node.Computer.CopyDisk(image);
        node.MayFail = node.Computer.MayExpel = true;
        node.Start();
        world.Pass(world.UpTo(5));
        Cluster.AssertServes(Members);

        node.Kill();
        node.Computer.Wipe();
        node.Computer.MayExpel = false;
        admin.Remove(node);
        admin.Add(node);
    }

    public void ChangeToken()
    {
        admin.StopAll();
        Administrator.List(Members, "existing");
        Members.ForEach(member => member.Flags[Node.Token] = "changed");
        admin.Start(Members);
    }

    /// <summary>A template gives all members another list of founders, and restarts them.</summary>
    public void RewriteSettings()
    {
        admin.StopAll();
        Administrator.List(Members, "new");
        Members.ForEach(member => member.Flags[Node.Peers] = world.Choose([member.Flags[Node.Peers], "x=http://x:1"]));
        admin.Start(Members);
        Administrator.List(Members, "existing");
    }

    public void AssertAcceptsNothing(Node node)
    {
        world.Pass(TimeSpan.FromSeconds(5));
        var refusal = node.Call(member => EtcdKeys.PutAsync(member, "lost", []));
        Assert.True(refusal is not null, $"{node.Name} has acknowledged a write as a second cluster.");
    }
}
