using Sampan.Backups;
using Sampan.Io;
using Sampan.Lives.Tests.Machines;
using Sampan.Model;
using Sampan.Storage.Recovery;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>
/// Takes an application through the events that a seed chooses. It follows the manual, and takes each step as early as
/// possible.
/// </summary>
internal sealed class Operator(World world, Application application)
{
    private const int Events = 10;
    private const int MembersMax = 5;

    private List<Instance> Members => application.Members;

    public static void Run(World world) => new Operator(world, Application.In(world)).Live();

    public static void RunOnDisk(World world)
    {
        var application = Application.In(world);
        application.Journals = IJournals.OnDisk;
        new Operator(world, application).Live();
    }

    public void Live()
    {
        Found(world.Choose([1, 3]));
        for (var i = 0; i < Events; i++)
        {
            Action[] always = [RestartAll, DeployGroup, Restore, SlowDisks];
            var next = world.Choose<Action>(Members.Count switch
            {
                < 3 => [.. always, .. Enumerable.Repeat<Action>(Grow, 8)],
                < MembersMax => [.. always, Grow, Shrink, Replace, Readmit, Readmit, Recover, CutOff],
                _ => [.. always, Shrink, Replace, Readmit, Readmit, Recover, CutOff],
            });
            world.Note(next.Method.Name);
            next();
            application.AssertLikeNew();
        }
    }

    public void Found(int members)
    {
        while (Members.Count < members)
        {
            application.Add();
        }

        application.Release();
        application.KeepWriting();
        StartAll();
        application.AssertLikeNew();
    }

    public void Grow()
    {
        var added = application.Add();
        application.Start(added);
        ChangeAll(MembershipChange.AddVoter(new StoreId(added.Id)), members => Votes(added, members));
    }

    public void Readmit(Instance wiped, bool restartsAll)
    {
        wiped.Kill();
        wiped.Computer.Wipe();
        if (restartsAll)
        {
            RestartAll();
        }
        else
        {
            application.Start(wiped);
        }

        world.Pass(world.UpTo(5));
        if (world.Random.Chance(1, 2))
        {
            ChangeAll(MembershipChange.Replace(new(wiped.Id), new(wiped.Id)), members => Votes(wiped, members));
            return;
        }

        world.Repeat(
            $"readmit store {wiped.Id}", () =>
                world.Choose(Members.Except([wiped])).Call(store => store.ReadmitAsync(wiped.Id)));
    }

    public void Recover()
    {
        var survivor = world.Choose(Members);
        LoseAll();
        Members.Except([survivor]).ToList().ForEach(application.Remove);
        survivor.Computer.Run(machine => new MajorityRecovery(machine.Files, Application.DataPath)
        {
            TermTimeTicks = _ => machine.Time.GetUtcNow().UtcTicks,
        }.Run());
        application.Start(survivor);
    }

    /// <summary>Loses all stores except these, and recovers them together.</summary>
    public void RecoverTogether(Instance[] survivors)
    {
        LoseAll();
        Members.Except(survivors).ToList().ForEach(application.Remove);
        var all = Array.ConvertAll(survivors, survivor =>
            survivor.Computer.Run(machine => new MajorityRecovery(machine.Files, Application.DataPath).Describe()));
        foreach (var survivor in survivors)
        {
            Assert.True(survivor.Computer.Run(machine => new MajorityRecovery(machine.Files, Application.DataPath)
            {
                Survivors = new SurvivorGroups(all, IsOnAll: _ => false, IsRescued: _ => false),
                TermTimeTicks = _ => machine.Time.GetUtcNow().UtcTicks,
            }.Run()).IsNeeded);
        }

        StartAll();
    }

    private static bool Votes(Instance instance, Configuration members) => members.Members.ToArray().Any(member =>
        member.Incarnation == instance.Running?.Host.Store.Identity.Incarnation && members.IsVoter(member.Replica));

    private static bool Has(Instance instance, Configuration members) =>
        members.Members.ToArray().Any(member => member.Store.Value == instance.Id);

    private void Shrink()
    {
        var removed = world.Choose(Members);
        ChangeAll(MembershipChange.Remove(new StoreId(removed.Id)), members => !Has(removed, members));
        application.Remove(removed);
    }

    private void Replace()
    {
        var lost = world.Choose(Members);
        application.Remove(lost);
        var added = application.Add();
        application.Start(added);
        ChangeAll(MembershipChange.Replace(new(lost.Id), new(added.Id)), members => !Has(lost, members));
    }

    private void Readmit() => Readmit(world.Choose(Members), restartsAll: world.Random.Chance(1, 3));

    private void RestartAll()
    {
        Array.ForEach(world.Shuffle(Members), member => member.Stop());
        StartAll();
    }

    private void DeployGroup()
    {
        application.Release();
        foreach (var member in world.Shuffle(Members))
        {
            // A store would rightly refuse a replay that it cannot verify. The lives of deployments test that.
            member.Stop(isOrderly: true);
            application.Start(member);
            world.Pass(world.UpTo(3));
        }
    }

    private void SlowDisks()
    {
        var duration = world.UpTo(10);
        foreach (var member in world.Random.Chance(1, 3) ? Members : [world.Choose(Members)])
        {
            member.Computer.Hang(duration);
        }

        world.Pass(duration);
    }

    private void CutOff()
    {
        var alone = new StoreId(world.Choose(Members).Id);
        Members.ForEach(member => world.Network.Block(new StoreId(member.Id), alone, isBlocked: true));
        world.Pass(world.UpTo(10));
        world.Network.Heal();
    }

    private void Restore()
    {
        var backups = application.Groups.Keys.ToDictionary(group => $"/{group}.backup", Save, StringComparer.Ordinal);
        LoseAll();
        application.Settings = application.Settings with { Founders = application.Ids };
        var restored = Members.ConvertAll(member =>
        {
            member.Computer.Wipe();
            return member.Computer.Run(machine =>
            {
                foreach (var (path, bytes) in backups)
                {
                    using var file = machine.Files.Open(path, FileOpenMode.CreateNew);
                    file.Write(0, bytes);
                }

                var restore = new StoreRestore { Options = application.SettingsOf(member), Paths = [.. backups.Keys] };
                return restore.Run(machine);
            });
        });
        application.Settings = application.Settings with { Cluster = restored[0].Cluster };
        StartAll();
    }

    private byte[] Save(ulong group)
    {
        var source = world.Choose(Members);
        Assert.Null(source.Call(store => store.SaveAsync(group, "/saved")));
        return source.Computer.Files.Peek("/saved");
    }

    private void LoseAll()
    {
        world.Pass(world.UpTo(2));
        Members.ForEach(member => member.Kill());
        application.Groups.Values.ToList().ForEach(receipts => receipts.GiveUpLatest());
    }

    private void StartAll()
    {
        foreach (var member in world.Shuffle(Members))
        {
            application.Start(member);
            world.Pass(world.UpTo(world.Choose([0.01, 1, 15])));
        }
    }

    // Any instance can crash during a change. It is restarted at once.
    private void ChangeAll(MembershipChange change, Func<Configuration, bool> isDone)
    {
        foreach (var group in world.Shuffle(application.Groups.Keys))
        {
            var victim = world.Random.Chance(1, 4) ? world.Choose(Members) : null;
            world.Plan(world.UpTo(world.Choose([0.02, 0.2])), () =>
            {
                if (victim is not null)
                {
                    victim.Kill();
                    application.Start(victim);
                }
            });
            application.Change(group, change, isDone);
            victim = null;
        }
    }
}
