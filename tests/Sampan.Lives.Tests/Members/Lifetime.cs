using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Members;

/// <summary>Takes a cluster through the events that a seed chooses.</summary>
internal sealed class Lifetime(World world, Administrator admin)
{
    private const int Events = 10;

    private Cluster Cluster => admin.Cluster;

    private List<Node> Members => Cluster.Members;

    public static void Run(World world)
    {
        var admin = new Administrator(world);
        admin.Cluster.Flags["defaults"] = world.Choose(["0.2", "0.3", "0.3"]);
        var lifetime = new Lifetime(world, admin.Found(world.Choose([1, 3])).UseAllParts());
        for (var i = 0; i < Events; i++)
        {
            var next = world.Choose(lifetime.ListEvents());
            world.Note(next.Method.Name);
            next();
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

    public void Shrink() => admin.Remove(world.Choose(Members));

    public void Replace()
    {
        var lost = world.Choose(Members);
        lost.Kill();
        lost.Computer.Wipe();
        admin.Remove(lost);
        admin.Add(world.Random.Chance(1, 2) ? lost : Cluster.CreateNode());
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

    public void HangDisks()
    {
        var duration = world.UpTo(10);
        foreach (var member in world.Random.Chance(1, 3) ? Members : [world.Choose(Members)])
        {
            member.Computer.Process!.DiskHangsUntil = world.Timeline.Now.After(duration);
        }

        world.Pass(duration);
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
        Administrator.List(Members, world.Choose(["new", "existing"]));
        admin.Restore(backup);
    }

    public void Recover()
    {
        LoseAll();
        admin.Recover(world.Choose(Members));
    }

    public void Rescue()
    {
        var lost = world.Shuffle(Members)[..2];
        Array.ForEach(lost, member => member.Kill());
        Array.ForEach(lost, admin.Remove);
        admin.Rescue();
    }

    private Action[] ListEvents()
    {
        var mistakes = new Mistakes(world, admin);
        Action[] always = [RestartAll, HangDisks, Restore];
        Action[] ofThree =
        [
            .. always, Shrink, Replace, RestartInTurn, CutOff, Recover, .. Environment.GetEnvironmentVariable("NOMIS") is null ? (Action[])[mistakes.StartWithWrongClock,
            mistakes.StartCopies, mistakes.StartFencedSite, mistakes.StartWiped, mistakes.ChangeToken] : [],
        ];
        return Members.Count switch
        {
            < 3 => [.. always, .. Enumerable.Repeat<Action>(Grow, 9)],
            < 5 => [.. ofThree, Grow, Grow, Grow],
            _ => [.. ofThree, Shrink, .. Enumerable.Repeat<Action>(Rescue, 6)],
        };
    }

    private void LoseAll()
    {
        world.Pass(world.UpTo(2));
        Members.ForEach(member => member.Kill());
    }
}
