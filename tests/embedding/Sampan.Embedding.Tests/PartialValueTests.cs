using System.Collections.Immutable;
using System.Numerics;
using System.Text.Json.Serialization;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: a command or a result arrives whole, or its loss is refused.</summary>
[Trait("Level", "Slow")]
public sealed class PartialValueTests : IDisposable
{
    private static readonly Dictionary<string, Func<Group<Till>, Task>> _calls = new(StringComparer.Ordinal)
    {
        ["loses the class Discounted"] = till => till.ProposeAsync(new Pay([new Discounted(100, 30)])).AsTask(),
        ["Pile loses the order of each Stack"] = till => till.ProposeAsync(new Pile(new([1, 2]))).AsTask(),
        ["loses the class Estimate"] = till => till.ProposeAsync(new Quote()).AsTask(),
        ["loses the value of Money.Cents"] = till => till.ProposeAsync(new Give<Money?>()).AsTask(),
        ["loses the value of each BigInteger"] = till => till.ProposeAsync(new Give<BigInteger>()).AsTask(),
        ["loses the value of Hidden.cents"] = till => till.ProposeAsync(new Give<Hidden>()).AsTask(),
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-partial-").FullName;

    [Fact]
    public async Task A_loss_is_refused_and_a_whole_value_is_not()
    {
        await using var store = await StartAsync();
        var till = store.Group<Till>();
        foreach (var (loss, call) in _calls)
        {
            var before = await till.ReadAsync(state => state.Calls);
            var refusal = await Assert.ThrowsAnyAsync<Exception>(() => call(till));
            Assert.Contains(loss, refusal.Message, StringComparison.Ordinal);

            // A CommandException promises that nothing has changed.
            Assert.Equal(refusal is CommandException, await till.ReadAsync(state => state.Calls) == before);
        }

        await till.ProposeAsync(new Pay([new Price(100)], new Card("1")));
        Assert.Null(await till.ProposeAsync(new Give<Whole>()));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private Task<SampanStore> StartAsync()
    {
        var commands = new CommandSet<Till>()
            .Command<Pay>("pay").Command<Pile>("pile").Command<Quote>("quote").Command<Give<Money?>>("money")
            .Command<Give<BigInteger>>("big").Command<Give<Hidden>>("hidden").Command<Give<Whole>>("whole");
        var options = new SampanOptions { DataPath = _folder, RequestTimeout = TimeSpan.FromMinutes(2) };
        return SampanStore.StartAsync(options, groups => groups.AddGroup(1, commands));
    }

    private readonly struct Money(long cents)
    {
        public long Cents { get; } = cents;
    }

    private readonly struct Hidden(long cents)
    {
        public decimal Amount => cents / 100m;
    }

    private sealed class Whole
    {
        private long _cents;

        public decimal Amount { get => _cents / 100m; set => _cents = (long)(value * 100); }

        public List<KeyValuePair<string, (int, Guid)?>> Lines { get; } = [];

        public ImmutableArray<DateTimeOffset>? Times { get; private set; }

        public ValueTuple Nothing { get; init; }

        public int Count => Lines.Count;

        public Type Kind => GetType();

        [JsonIgnore]
        public BigInteger Ignored { get; }
    }

    private sealed class Till
    {
        public int Calls { get; set; }
    }

    private record Price(int Amount);

    private sealed record Discounted(int Amount, int Off) : Price(Amount);

    private sealed record Estimate(int Amount) : Price(Amount);

    [JsonDerivedType(typeof(Card), "card")]
    private record Means;

    private sealed record Card(string Number) : Means;

    private sealed record Pay(Price[] Prices, Means? Means = null) : ICommand<Till, int>
    {
        public int Apply(Till state, CommandContext context) => ++state.Calls;
    }

    private sealed record Pile(Stack<int> Coins) : ICommand<Till, int>
    {
        public int Apply(Till state, CommandContext context) => ++state.Calls;
    }

    private sealed record Quote : ICommand<Till, Price>
    {
        public Price Apply(Till state, CommandContext context) => new Estimate(++state.Calls);
    }

    private sealed record Give<T> : ICommand<Till, T?>
    {
        public T? Apply(Till state, CommandContext context)
        {
            state.Calls++;
            return default;
        }
    }
}
