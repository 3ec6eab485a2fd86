using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Deployments;

/// <summary>
/// Deploys and rolls back versions that change an initializer, a property, an enum or the logic of a command. No store
/// may ever contradict an answer, and a refusal must have the way out that it names.
/// </summary>
internal sealed class Deployer(World world, ShopCluster shop)
{
    private const int Events = 8;

    private Release _current = new();

    private enum Ending
    {
        Orderly,
        Crash,
        PowerLoss,
    }

    private List<Instance> Members => shop.Members;

    public static void Run(World world) =>
        new Deployer(world, new(world, world.Choose([1, 3, 3, 5]), isOnDisk: world.Random.Chance(1, 2))).Live();

    public void Found()
    {
        Members.ForEach(member => shop.Start(member, _current));
        Assert.Null(shop.AwaitService(Members));
        world.Repeat("pay", () => Members[0].Call(store => shop.PayAsync(Members[0], store, amount: 400)));
        shop.KeepPaying();
    }

    private void Live()
    {
        Found();
        for (var i = 0; i < Events; i++)
        {
            shop.IsBusy = true;
            world.Pass(world.UpTo(world.Choose([1, 15])));
            Action[] always = [DeployAtOnce, DeployAtOnce, Resize];
            var next = world.Choose<Action>(
                Members.Count < 3 ? always : [.. always, DeployInTurn, DeployInTurn, Spoil, Wipe]);
            world.Note(next.Method.Name);
            next();
            Assert.Null(shop.AwaitService(Members));
            Members.ForEach(member => world.Repeat("become ready", member.FindUnreadiness));
            world.Await(() => Members.TrueForAll(
                member => member.Running!.Host.StatusOf(new(1))?.Configuration.Voters.Length == Members.Count));
        }
    }

    private Release NextRelease() => world.Choose<Release>(
    [
        _current with { LowersOverdraft = !_current.LowersOverdraft },
        _current with { RaisesFee = !_current.RaisesFee },
        _current with { InsertsKind = !_current.InsertsKind },
        _current with { AddsNote = !_current.AddsNote },
    ]);

    private void End(Instance member, Ending ending)
    {
        world.Note($"  end {member.Id}: {ending}");
        if (ending == Ending.Orderly)
        {
            member.Stop(isOrderly: true);
        }

        member.Kill(losesPower: ending == Ending.PowerLoss);
    }

    // A power loss within a second of a deployment can take the record of that deployment with it.
    private void RestartAll(Release release, Ending ending, string? accepted = null)
    {
        world.Note($"  all get {release}");
        Array.ForEach(world.Shuffle(Members), member => End(member, ending));
        foreach (var member in world.Shuffle(Members))
        {
            shop.Start(member, release, accepted);
            world.Pass(world.UpTo(world.Choose([0.01, 1])));
        }
    }

    private void DeployAtOnce()
    {
        var (next, ending) = (NextRelease(), world.Choose(Enum.GetValues<Ending>()));
        shop.IsBusy = world.Random.Chance(2, 3);
        world.Pass(TimeSpan.FromSeconds(3) + world.UpTo(3));
        RestartAll(next, ending);
        Conclude(next, ending);
    }

    // Two versions must not both run a command whose meaning has changed.
    private void DeployInTurn()
    {
        var next = NextRelease();
        var differs = next.RaisesFee != _current.RaisesFee || next.InsertsKind != _current.InsertsKind;
        foreach (var member in world.Shuffle(Members))
        {
            End(member, world.Choose(Enum.GetValues<Ending>()));
            world.Pass(world.UpTo(3));
            if (differs)
            {
                shop.Pause();
            }

            shop.Start(member, next);
            if (shop.AwaitService(member) is not null)
            {
                break;
            }
        }

        Conclude(next, Ending.Orderly);
    }

    private void Conclude(Release next, Ending ending)
    {
        if (shop.AwaitService(Members) is not { } refusal)
        {
            _current = next;
            return;
        }

        world.Note($"  refused: {refusal}");
        shop.Pause();
        var isOfClass = refusal.Contains("was stored as", StringComparison.Ordinal)
            || refusal.Contains("loading drops", StringComparison.Ordinal);
        Assert.True(isOfClass || ending != Ending.Orderly, $"An orderly deployment is refused: {refusal}");
        if (refusal.Contains("loading drops", StringComparison.Ordinal))
        {
            RestartAll(_current = next, Ending.Orderly, accepted: refusal[^9..^1]);
            Assert.Null(shop.AwaitService(Members));
            world.Repeat("pay", () => Members[0].Call(store => shop.PayAsync(Members[0], store)));
            Assert.Null(shop.AwaitService(Members));
            RestartAll(_current, Ending.Orderly);
            return;
        }

        RestartAll(_current, Ending.Orderly);
        if (shop.AwaitService(Members) is { } again && again.Contains("loading drops", StringComparison.Ordinal))
        {
            Conclude(_current, Ending.Orderly);
        }

        Assert.Null(shop.AwaitService(Members));
        if (!isOfClass)
        {
            RestartAll(next, Ending.Orderly);
            Conclude(next, Ending.Orderly);
        }
    }

    private void Resize()
    {
        var (member, bytes) = (world.Choose(Members), world.Choose([0, 100_000, 300_000]));
        world.Repeat("fill the state", () => member.Call(store => shop.ShopOf(member).FillAsync(store, bytes)));
    }

    private void Spoil()
    {
        // All stores have agreed on a check, and none has been repaired within the last hour.
        RestartAll(_current, Ending.Orderly);
        Assert.Null(shop.AwaitService(Members));
        world.Pass(TimeSpan.FromSeconds(25));
        var member = world.Choose(Members);
        world.Repeat("spoil a state", () => member.Call(shop.ShopOf(member).SpoilAsync));
        world.Await(() => member.Running?.Guards.Find(new(1))?.WasRepaired == true);
    }

    private void Wipe()
    {
        var wiped = world.Choose(Members);
        wiped.Kill();
        wiped.Computer.Wipe();
        shop.Start(wiped, _current);
        world.Repeat(
            "readmit", () => world.Choose(Members.Except([wiped])).Call(store => store.ReadmitAsync(wiped.Id)));
    }
}
