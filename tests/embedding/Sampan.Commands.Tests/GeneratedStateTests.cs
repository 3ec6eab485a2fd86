using Sampan.Base;
using Sampan.Machine;
using Sampan.TestSupport.Levels;

namespace Sampan.Commands.Tests;

/// <summary>
/// Purpose: for generated types, commands and restarts, a replica that restarts has the same results and the same
/// state as a replica that never does.
/// </summary>
public sealed class GeneratedStateTests
{
    private interface IPart
    {
        string Change(Prng random);
    }

    [Fact]
    [Trait("Level", "Sweep")]
    public void A_restart_changes_nothing()
    {
        for (var seed = 1UL; seed <= (ulong)TestLevel.Cases(40); seed++)
        {
            var random = new Prng(seed);
            Action<Prng, int> nest = seed % 2 == 0 ? Nest<Tags> : Nest<Text>;
            nest(random, random.NextBelow(4));
        }
    }

    private static void Nest<TPart>(Prng random, int depth)
        where TPart : class, IPart, new()
    {
        if (depth == 0)
        {
            Compare<TPart>(random);
            return;
        }

        Action<Prng, int>[] outer = [Nest<Map<TPart>>, Nest<Row<TPart>>, Nest<Slot<TPart>>];
        outer[random.NextBelow(outer.Length)](random, depth - 1);
    }

    private static void Compare<TState>(Prng random)
        where TState : class, IPart, new()
    {
        var commands = new CommandSet<TState>().Command<Step<TState>>("step");
        var (steady, restarted) = (new GuardedReplica<TState>(commands), new GuardedReplica<TState>(commands));
        for (var i = 0; i < 150; i++)
        {
            var step = new Step<TState>(random.Next());
            Assert.Equal((typeof(TState), steady.Run(step)), (typeof(TState), restarted.Run(step)));
            if (random.Chance(1, 10))
            {
                Assert.Equal(steady.Check(), restarted.Check());
            }

            if (random.Chance(1, 30))
            {
                var need = random.Chance(1, 2) ? ReloadNeed.Due : ReloadNeed.Overdue;
                steady.Reload(need);
                restarted.Reload(need);
            }

            if (random.Chance(1, 8))
            {
                restarted.Restart();
            }
        }

        Assert.Equal(steady.Json, restarted.Json);
        Assert.Equal(
            steady.Reports.Where(IsChange).Distinct(StringComparer.Ordinal),
            restarted.Reports.Where(IsChange).Distinct(StringComparer.Ordinal));

        static bool IsChange(string report) => !report.StartsWith("JSON cannot", StringComparison.Ordinal);
    }

    // The last two keys are cut inside an emoji, so JSON makes them equal.
    private static string KeyOf(Prng random) => new[] { "a", "b", "c", "d", "🚣"[..1], "🥐"[..1] }[random.NextBelow(6)];

    private sealed record Step<TState>(ulong Seed) : ICommand<TState, string>
        where TState : class, IPart, new()
    {
        public string Apply(TState state, CommandContext context) => state.Change(new Prng(Seed));
    }

    private sealed class Text : IPart
    {
        public string Value { get; set; } = string.Empty;

        public string Change(Prng random) => $"{(Value += KeyOf(random)).Sum(letter => letter)}";
    }

    private sealed class Tags : IPart
    {
        public HashSet<int> Items { get; } = [];

        public string Change(Prng random)
        {
            Items.SymmetricExceptWith([random.NextBelow(6)]);
            return string.Concat(Items);
        }
    }

    private sealed class Map<TPart> : IPart
        where TPart : IPart, new()
    {
        public Dictionary<string, TPart> Items { get; set; } = [];

        public string Change(Prng random)
        {
            Items.TryAdd(KeyOf(random), new());
            var result = Items.First().Value.Change(random);
            Items.Remove(KeyOf(random));
            return result + string.Concat(Items.Keys);
        }
    }

    private sealed class Row<TPart> : IPart
        where TPart : IPart, new()
    {
        public List<TPart> Items { get; } = [new(), new()];

        public string Change(Prng random)
        {
            Items[1] = random.Chance(1, 10) ? Items[0] : Items[1];
            return Items[random.NextBelow(2)].Change(random);
        }
    }

    private sealed class Slot<TPart> : IPart
        where TPart : IPart, new()
    {
        public TPart Inner { get; set; } = new();

        public Tag Tag { get; set; } = new();

        public string Change(Prng random)
        {
            Tag = random.Chance(1, 10) ? new DerivedTag() : Tag;
            return Tag + Inner.Change(random);
        }
    }

    private record Tag;

    private sealed record DerivedTag : Tag;
}
