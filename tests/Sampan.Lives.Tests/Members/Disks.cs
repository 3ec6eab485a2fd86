using Sampan.Base;
using Sampan.Lives.Tests.Machines;
using Sampan.Testing.Files;
using Sampan.Testing.Workers;

namespace Sampan.Lives.Tests.Members;

/// <summary>Makes disks slow, hung, full or damaged. While one disk is sick, the other members must serve.</summary>
internal sealed class Disks(World world, Administrator admin)
{
    private static readonly TimeSpan _longFault = TimeSpan.FromSeconds(50);

    private Cluster Cluster => admin.Cluster;

    private List<Node> Members => Cluster.Members;

    public void HangBriefly()
    {
        var duration = world.UpTo(10);
        (world.Random.Chance(1, 3) ? Members : [world.Choose(Members)]).ForEach(one => one.Computer.Hang(duration));
        world.Pass(duration);
    }

    public void SlowOne()
    {
        var slow = world.Choose(Members);
        slow.Computer.Sync = LatencyRange.Microseconds(500_000, 2_000_000);
        AwaitHandOver(slow);
        Cluster.AssertServes([.. Members.Except([slow])]);
        slow.Computer.Sync = new SimulatedLatencies().Sync;
    }

    public void HangOne()
    {
        var hung = world.Choose(Members);
        hung.Computer.Hang(_longFault);
        During(_longFault, () => Cluster.AssertServes([.. Members.Except([hung])]));
    }

    public void FillOne()
    {
        var full = world.Choose(Members);
        full.Computer.Fill(_longFault);
        full.MayFailToStart = true;
        During(_longFault, () => Cluster.AssertServes([.. Members.Except([full])]));
        full.MayFailToStart = false;
        if (full.Computer.Process is null)
        {
            full.Start();
        }
    }

    /// <summary>A bit flips in a file of messages, which its member then repairs from the others.</summary>
    public void DamageMessages()
    {
        var computer = world.Choose(Members).Computer;
        var paths = computer.Files.Tree().Where(path => path.Contains("/queue/", StringComparison.Ordinal)
            && Path.GetFileName(path).Split('-').Length == 3 && computer.Files.Peek(path).Length > 0).ToArray();
        if (paths.Length > 0 && world.Choose(paths) is var path && computer.Files.Peek(path) is var intact)
        {
            world.Note($"  damage {path} on {computer.Host}");
            computer.Files.Damage(path, sector: 0, SectorDamage.FlippedBit, world.Random);
            world.Repeat("repair a file", () =>
                computer.Files.Tree().Contains(path) && !computer.Files.Peek(path).AsSpan().StartsWith(intact)
                    ? $"{path} is still damaged"
                    : null);
        }
    }

    /// <summary>A block of the key-value store is damaged. Its member restarts, and copies its regions again.</summary>
    public void DamageKeys()
    {
        var damaged = world.Choose(Members);
        var computer = damaged.Computer;
        using var view = computer.Database.Freeze();
        using var cursor = view.Scan(KeyRange.All);
        for (var left = 1 + world.Random.NextBelow(40); left > 0 && cursor.Next(); left--)
        {
            computer.Database.DamagedKey = cursor.Key.ToArray();
        }

        world.Note($"  damage the keys on {computer.Host}");
        world.Repeat(
            "replace damaged keys", () => computer.Database.DamagedKey is null ? null : "they are still there");
        Cluster.AssertServes(Members);

        // The administrator has checked the disk, and deletes the old database.
        admin.AwaitSafeToStop(damaged);
        damaged.Stop();
        computer.Files.DeleteDirectory(Path.Combine(Node.DataPath, "regions-damaged-1"));
        computer.Files.SyncDirectory(Node.DataPath);
        damaged.Start();
    }

    public void AwaitHandOver(Node sick) => world.Repeat("take over from a sick disk", () =>
        sick.Running?.Core.Host.Statuses.FirstOrDefault(status => status.IsLeader)?.Group.ToString());

    private void During(TimeSpan fault, Action assert)
    {
        var end = world.Timeline.Now.After(fault);
        world.Pass(world.UpTo(10));
        assert();
        Assert.True(world.Timeline.Now < end, "The cluster has served only after the fault of one disk had ended.");
        world.Pass(end.Since(world.Timeline.Now));
    }
}
