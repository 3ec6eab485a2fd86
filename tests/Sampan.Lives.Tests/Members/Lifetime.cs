using System.Text;
using Sampan.Health;
using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.Protocol.Etcd;

namespace Sampan.Lives.Tests.Members;

/// <summary>Takes a cluster through the events that a seed chooses.</summary>
internal sealed class Lifetime(World world, Administrator admin)
{
    private const int Events = 10;

    private Cluster Cluster => admin.Cluster;

    private List<Node> Members => Cluster.Members;

    /// <summary>Chooses where offsets continue after a loss, and the network.</summary>
    public static Administrator Prepare(World world)
    {
        var admin = new Administrator(world);
        admin.Cluster.Flags["kafka-skip-offsets"] = world.Choose(["clock", "0", "0"]);
        world.Network.Profile.LatencyMicroseconds = world.Choose([100, 100, 1000, 10_000]);
        world.Network.Profile.TailPerMille = world.Network.Profile.LatencyMicroseconds > 100 ? 0U : 5U;
        world.Network.Profile.DropPerMille = world.Choose([0U, 0U, 5U]);
        return admin;
    }

    public static void Run(World world)
    {
        var admin = Prepare(world);
        var lifetime = new Lifetime(world, admin.Found(world.Choose([1, 3, 5])).UseAllParts());
        for (var i = 0; i < Events; i++)
        {
            var next = world.Choose(lifetime.ListEvents());
            world.Note(next.Method.Name);
            lifetime.PlanFault();
            next();
            lifetime.PlanFault();
            admin.Cluster.AssertLikeNew();
        }
    }

    public void Grow()
    {
        do
        {
            admin.Add(Cluster.CreateNode());
        }
        while (Members.Count % 2 == 0 && world.Random.Chance(3, 4));
    }

    public void Shrink()
    {
        var leaving = world.Choose(Members);
        if (world.Random.Chance(1, 2))
        {
            admin.AwaitSafeToStop(leaving);
            leaving.Stop();
        }

        admin.Remove(leaving);
    }

    public void Replace()
    {
        var lost = world.Choose(Members);
        lost.Kill();
        lost.Computer.Wipe();
        admin.Remove(lost);
        admin.Add(world.Random.Chance(1, 2) ? lost : Cluster.CreateNode());
    }

    /// <summary>A member gets another address, with or without `sampan member update`.</summary>
    public void Move()
    {
        var (old, moved) = (world.Choose(Members), Cluster.CreateNode());
        if (world.Random.Chance(1, 2))
        {
            var update = new MemberUpdateRequest { ID = old.Id, PeerURLs = { moved.Url } };
            Cluster.Do("announce an address", member => member.EtcdAsync<MemberUpdateResponse>(update));
        }

        old.Stop();
        moved.Computer.CopyDisk(old.Computer);
        moved.Flags["name"] = old.Name;
        Members[Members.IndexOf(old)] = moved;
        Administrator.List(Members, "existing");
        moved.Start();
    }

    /// <summary>All keys with a time to live expire, and all messages reach the end of their retention.</summary>
    public void StopForDays()
    {
        admin.StopAll();
        world.Skip(TimeSpan.FromDays(2));
        Cluster.Loads[1..].ForEach(load => load.Forget(all: true));
        admin.Start(Members);
        Cluster.Do("see keys expire", async member =>
        {
            var receipts = await member.Keys.ScanAsync("receipt/").ToListAsync();
            RefusedException.Unless(receipts.TrueForAll(one => one.ExpiresAt > world.Now), "an old receipt is left");
        });
    }

    // The hold is left from an upgrade to the previous version.
    public void HoldFormats()
    {
        var used = string.Join(',', Feature.SettledNames.SkipLast(5));
        Cluster.Do("hold", member => EtcdKeys.PutAsync(member, FeatureTable.HoldKey, Encoding.UTF8.GetBytes(used)));
        RestartAll();
        Cluster.AssertServes(Members);
        Cluster.AwaitProblem("formats_held");
        var release = new DeleteRangeRequest { Key = EtcdKeys.KeyOf(FeatureTable.HoldKey) };
        Cluster.Do("release formats", member => member.EtcdAsync<DeleteRangeResponse>(release));
    }

    public void RestartAll()
    {
        admin.StopAll();
        admin.Start(Members);
    }

    public void RestartInTurn()
    {
        foreach (var member in world.Shuffle(Members))
        {
            admin.AwaitSafeToStop(member);
            member.Stop();
            Cluster.Loads.ForEach(load => Cluster.Do("write during a restart", load.WriteAsync));
            member.Start();
        }
    }

    public void CutOff()
    {
        var alone = world.Choose(Members);
        world.CutOff([alone.Computer]);
        world.Pass(world.UpTo(10));
        Cluster.AssertServes([.. Members.Except([alone])]);
        world.Heal();
    }

    public void Restore()
    {
        var backup = admin.Save();
        LoseAll();

        // An administrator first tries the settings that the machines happen to have.
        if (!admin.TryRestore(backup))
        {
            Administrator.List(Members, world.Choose(["new", "existing"]));
            Assert.True(admin.TryRestore(backup));
        }

        admin.Start(Members);
    }

    public void Recover()
    {
        LoseAll();
        admin.Recover(world.Choose(Members));
    }

    public void Rescue()
    {
        var lost = world.Shuffle(Members)[..2];
        var isPowerCut = world.Random.Chance(1, 2);
        Lose(isPowerCut ? [.. Members] : lost);
        admin.Start(isPowerCut ? Members.Except(lost) : []);
        Array.ForEach(lost, admin.Remove);
        admin.Rescue();
    }

    /// <summary>Interrupts an event, or the repairs after it.</summary>
    public void PlanFault() => world.Plan(world.UpTo(world.Choose([0.1, 1, 3])), () =>
    {
        if (world.Choose(Members) is not { Running: not null, Computer: var computer } victim)
        {
            return;
        }

        switch (world.Random.NextBelow(5))
        {
            case 0 or 1:
                victim.Restart();
                break;
            case 2:
                world.Network.Break(computer.Number);
                break;
            case 3:
                computer.Hang(world.UpTo(2));
                break;
            default:
                break;
        }
    });

    private Action[] ListEvents()
    {
        var mistakes = new Mistakes(world, admin);
        var sites = new Sites(world, admin);
        var disks = new Disks(world, admin);
        var impostors = new Impostors(world, admin);
        Action[] always = [RestartAll, disks.HangBriefly, Restore, StopForDays, HoldFormats];
        Action[] ofThree =
        [
            .. always, Shrink, Replace, Move, RestartInTurn, CutOff, Recover, sites.LoseSite,
            disks.SlowOne, disks.HangOne, disks.FillOne, disks.DamageMessages, disks.DamageKeys,
            mistakes.StartWithWrongClock, mistakes.StartCopies, mistakes.StartOldDisk, mistakes.ChangeToken,
            mistakes.RewriteSettings, impostors.StartClone, impostors.StartEmptyFirst,
            mistakes.StartFencedSite, mistakes.StartWiped,
        ];
        var majority = Enumerable.Repeat<Action>(new LostMajority(world, admin).LoseMajority, 9);
        return Members.Count switch
        {
            < 3 => [.. always, .. Enumerable.Repeat<Action>(Grow, 15)],
            < 5 => [.. ofThree, sites.SwitchSites, .. Enumerable.Repeat<Action>(Grow, 5)],
            _ => [.. ofThree, Shrink, .. Enumerable.Repeat<Action>(Rescue, 9), .. majority],
        };
    }

    private void LoseAll() => Lose([.. Members]);

    // The records that were marked as safe first reach the slowest replica.
    private void Lose(Node[] lost)
    {
        world.Pass(TimeSpan.FromSeconds(0.5) + world.UpTo(2));
        Array.ForEach(lost, member => member.Kill());
    }
}
