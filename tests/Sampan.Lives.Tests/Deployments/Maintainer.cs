using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Deployments;

/// <summary>
/// Maintains a shop whose versions follow the rules of the manual, and mixes their deployments with growth, crashes,
/// and lost or full disks. No store may contradict an answer, and no store may refuse the group.
/// </summary>
internal sealed class Maintainer(World world, ShopCluster shop)
{
    private const int Events = 8;
    private const int MembersMax = 5;

    private Release _current = new();

    private List<Instance> Members => shop.Members;

    public static void Run(World world) =>
        new Maintainer(world, new(world, world.Choose([1, 3, 3, 3]), isOnDisk: world.Random.Chance(1, 2))).Live();

    private void Live()
    {
        // The first snapshot records the initial values.
        new Deployer(world, shop).Found();
        world.Pass(TimeSpan.FromSeconds(5));
        for (var i = 0; i < Events; i++)
        {
            shop.IsBusy = world.Random.Chance(3, 4);
            shop.ForbidsRefusals = true;
            world.Pass(world.UpTo(world.Choose([1, 15])));
            Action[] always = [DeployAtOnce, CrashAll, Hotfix, Resize, Grow, FillDisks];
            var next = world.Choose<Action>(
                Members.Count < 3
                    ? [.. always, Grow]
                    : [.. always, DeployInTurn, DeployInTurn, RollBack, Absence, Wipe]);
            world.Note(next.Method.Name);
            next();
            AssertServes(Members);
            Members.ForEach(member => world.Repeat("become ready", member.FindUnreadiness));
        }
    }

    private Release NextRelease()
    {
        var next = _current with { Build = _current.Build + 1 };
        var retiring = next with { StopsGreeting = true, DropsGreeting = next.StopsGreeting };
        return world.Choose<Release>(
        [
            next, next with { LowersOverdraft = !next.LowersOverdraft }, next with { AddsNote = true },
            next with { AddsTip = true }, next with { AppendsKind = true }, retiring, retiring,
        ]);
    }

    private void AssertServes(params IEnumerable<Instance> members)
    {
        foreach (var member in members)
        {
            world.Repeat(
                "pay", () => member.Call(store => shop.PayAsync(member, store, world.Random.NextBelow(9) - 5)));
            Assert.Null(shop.AwaitService(member));
        }
    }

    private void Restart(Instance member, Release release, bool? losesPower = null)
    {
        member.Stop(losesPower: losesPower);
        world.Pass(world.UpTo(world.Choose([0.1, 3])));
        shop.Start(member, release);
    }

    private void StartAll(Release release)
    {
        world.Note($"  all get {release}");
        foreach (var member in world.Shuffle(Members))
        {
            shop.Start(member, release);
            world.Pass(world.UpTo(world.Choose([0.01, 0.4])));
        }

        _current = release;
    }

    // If a store also lost power, nothing could tell a new build from one with other logic.
    private void DeployAtOnce()
    {
        Array.ForEach(world.Shuffle(Members), member => member.Stop(losesPower: false));
        StartAll(NextRelease());
    }

    private void CrashAll()
    {
        Array.ForEach(world.Shuffle(Members), member => member.Kill());
        StartAll(_current);
    }

    private void DeployInTurn()
    {
        var next = NextRelease();
        world.Note($"  to {next}");
        foreach (var member in world.Shuffle(Members))
        {
            Restart(member, next);
            AssertServes(member);
            world.Choose<Action>([() => { }, () => { }, CrashOne, Wipe, () => Grow(next)])();
        }

        _current = next;
    }

    // The new version is taken back before any customer has used its new features.
    private void RollBack()
    {
        var (next, some) = (NextRelease(), world.Shuffle(Members)[..(1 + world.Random.NextBelow(Members.Count))]);
        world.Note($"  from {next}");
        shop.UsesNewFeatures = false;
        foreach (var release in (Release[])[next, _current])
        {
            foreach (var member in some)
            {
                Restart(member, release);
                AssertServes(member);
            }
        }

        shop.UsesNewFeatures = true;
    }

    private void Absence()
    {
        var away = world.Choose(Members);
        away.Stop();
        var others = Members.Except([away]).ToList();
        for (var i = 0; i < 3; i++)
        {
            AssertServes(others);
            _current = NextRelease();
            world.Note($"  the others get {_current}");
            others.ForEach(member => member.Stop(isOrderly: true));
            others.ForEach(member => shop.Start(member, _current));
        }

        AssertServes(others);
        shop.Start(away, _current);
    }

    // A supervisor may restart the broken version first.
    private void Hotfix()
    {
        var member = world.Choose(Members);
        shop.ForbidsRefusals = false;
        world.Await(() => member.Call(shop.ShopOf(member).TripAsync) is not null && shop.Refusal is not null);
        world.Pass(TimeSpan.FromSeconds(5));
        if (world.Random.Chance(1, 2))
        {
            Members.ForEach(one => Restart(one, _current, losesPower: false));
            world.Pass(world.UpTo(20));
        }

        Array.ForEach(world.Shuffle(Members), one => one.Stop(losesPower: false));
        shop.ForbidsRefusals = true;
        StartAll(_current with { Build = _current.Build + 1 });
    }

    private void Resize()
    {
        var (member, bytes) = (world.Choose(Members), world.Choose([0, 100_000, 300_000]));
        world.Repeat("fill the state", () => member.Call(store => shop.ShopOf(member).FillAsync(store, bytes)));
    }

    // While a minority has no space, the other stores must serve.
    private void FillDisks()
    {
        var full = world.Shuffle(Members)[..(1 + world.Random.NextBelow(Members.Count))];
        var isMinority = 2 * full.Length < Members.Count;
        var duration = isMinority ? TimeSpan.FromMinutes(1) : world.UpTo(10);
        world.Note($"  fill {string.Join(' ', full.Select(member => member.Id))}");
        Array.ForEach(full, member => member.Computer.Fill(duration));
        if (world.Random.Chance(1, 2))
        {
            world.Pass(world.UpTo(2));
            Restart(full[0], shop.ReleaseOf(full[0]));
        }

        if (isMinority)
        {
            var end = world.Timeline.Now.After(duration);
            AssertServes(Members.Except(full));
            Assert.True(world.Timeline.Now < end, "A minority of full disks has stopped the group.");
            shop.IsBusy = false;
        }

        world.Pass(duration);
    }

    private void CrashOne()
    {
        var member = world.Choose(Members);
        world.Note($"  crash {member.Id}");
        member.Kill();
        shop.Start(member, shop.ReleaseOf(member));
        AssertServes(member);
    }

    private void Grow() => Grow(_current);

    private void Grow(Release release)
    {
        if (Members.Count < MembersMax)
        {
            var added = shop.Add();
            world.Note($"  add {added.Id}");
            shop.Start(added, release);
            world.Repeat("add a member", () => Members[0].Call(store => ShopCluster.AddAsync(store, added)));
            AssertServes(added);
        }
    }

    private void Wipe()
    {
        var wiped = world.Choose(Members);
        world.Note($"  wipe {wiped.Id}");
        wiped.Kill();
        wiped.Computer.Wipe();
        shop.Start(wiped, shop.ReleaseOf(wiped));
        world.Repeat(
            "readmit", () => world.Choose(Members.Except([wiped])).Call(store => store.ReadmitAsync(wiped.Id)));
        AssertServes(wiped);
    }
}
