using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Members;

/// <summary>Starts empty and copied members. Only the handshakes of their peers can stop them.</summary>
internal sealed class Impostors(World world, Administrator admin)
{
    private Cluster Cluster => admin.Cluster;

    private List<Node> Members => Cluster.Members;

    /// <summary>
    /// After a power cut, the oldest member has an empty disk and the settings of its first start. It starts before,
    /// between or after the others, and can restart before it meets them.
    /// </summary>
    public void StartEmptyFirst()
    {
        var empty = Members[0];
        var id = empty.Id;
        admin.StopAll();
        Members.Remove(empty);
        empty.Computer.Wipe();
        empty.Flags[Node.Peers] = empty.FirstFlags[Node.Peers];
        empty.Flags[Node.State] = empty.FirstFlags[Node.State];
        empty.Flags[Node.Token] = empty.FirstFlags.GetValueOrDefault(Node.Token, "sampan-cluster");
        empty.MayFail = true;
        admin.Start([empty, .. Members]);
        Cluster.AssertServes(Members);

        // After a restore, the cluster has an ID that the first settings do not give.
        if (empty.Id == id)
        {
            new Mistakes(world, admin).AssertAcceptsNothing(empty);
        }

        empty.Kill();
        empty.Computer.Wipe();
        empty.Id = id;
        admin.Remove(empty);
        admin.Add(empty);
    }

    /// <summary>The clone of a member's machine starts beside it, with the same name and the list of members.</summary>
    public void StartClone()
    {
        var (original, clone) = (world.Choose(Members), Cluster.CreateNode());
        original.Stop();
        clone.Computer.CopyDisk(original.Computer);
        original.Start();

        // While the original is down, no member can tell the clone from a member that has moved.
        world.Pass(TimeSpan.FromSeconds(5));
        Cluster.AwaitNoProblem();
        clone.Flags["name"] = original.Name;
        Administrator.List([clone, .. Members.Except([original])], world.Choose(["new", "existing"]));
        clone.MayFail = true;
        clone.Start();
        world.RunUntil(() => clone.Running is not null || clone.Exit is not null, TimeSpan.FromMinutes(1));

        var refusal = clone.Call(member => EtcdKeys.PutAsync(member, "k/1", BitConverter.GetBytes(1)));
        Assert.True(refusal is not null, $"The clone of {original.Name} has acknowledged a write.");
        world.Repeat("stop the clone", () => clone.Exit is null ? "the clone still runs" : null);
        Assert.Contains("already runs", clone.Exit, StringComparison.Ordinal);
    }
}
