using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Machine;

namespace Sampan.Commands.Tests;

/// <summary>Purpose: a reload either preserves the state, or is postponed with a report.</summary>
public sealed class ReloadTests
{
    private static readonly Dictionary<string, Action<Club>> _edits = new()
    {
        ["default"] = club => club.Credit = 0,
        ["null"] = club => club.Motto = null,
        ["setter"] = club => club.Meter = new() { Value = 1 },
        ["identity"] = club => club.Tiers = [club.Tier = new("own")],
        ["static"] = club => club.Tier = Tier.Gold,
        ["argument"] = club => club.Prices = new(new Direction(-1)) { 1 },
        ["lambda"] = club => club.Ranks = new(Descending(false)),
        ["order"] = club => club.Lanes = new(new Ranking([2, 1])) { [1] = 0, [2] = 0 },
        ["view"] = club => club.Plans = [new(club.Names)],
        ["own instance"] = club => club.Tier = new("gold"),
        ["shared plan"] = club => club.Plans = [Plan.Free, Plan.Free, Plan.Free with { }],
        ["leaves"] = club => club.Leaves = (double.NaN, [1], JsonSerializer.SerializeToElement(1)),
        ["hash order"] = club => club.Hashed = (
            new(1, Enumerable.Range(0, 99).ToDictionary(i => $"{i}"), null), ["a", "b", "c"]),
    };

    [Theory]
    [InlineData("default", "$.Credit changes")]
    [InlineData("null", "$.Motto changes")]
    [InlineData("setter", "$.Meter.History changes")]
    [InlineData("identity", "$.Tiers[0] is also referenced")]
    [InlineData("static", "$.Tier is a static instance")]
    [InlineData("argument", "$.Prices loses its comparer")]
    [InlineData("lambda", "$.Ranks loses its comparer")]
    [InlineData("order", "$.Lanes loses its comparer")]
    [InlineData("view", "$.Names is also referenced")]
    public void A_change_is_reported_and_postpones_the_reload(string edit, string problem)
    {
        var result = Reload(edit);
        Assert.Contains(problem, result.Problem);
        Assert.False(result.IsReloaded);
    }

    [Theory]
    [InlineData("own instance")]
    [InlineData("shared plan")]
    [InlineData("leaves")]
    [InlineData("hash order")]
    public void A_harmless_state_is_reloaded(string edit) => Assert.Equal((null, true), Reload(edit));

    [Fact]
    public void Loading_does_not_fill_what_an_initializer_shares()
    {
        var commands = new CommandSet<User>();
        var json = """{"Roles":["admin"],"Limits":{"EUR":1},"Tags":["own"],"Meter":{"History":[1]}}""";
        var user = JsonSerializer.Deserialize(json, commands.StateJson)!;
        Assert.Equal(
            """{"Roles":["read"],"Limits":{},"Tags":["new"],"Meter":{"History":[],"Value":0}}""",
            JsonSerializer.Serialize(new User(), commands.StateJson));
        Assert.True(user.Roles.SetEquals(["ADMIN"]));
        Assert.Equal((1, "own", 1), (user.Limits["eur"], user.Tags.Single(), user.Meter.History.Single()));
        Assert.Equal(["read"], JsonSerializer.Deserialize("{}", commands.StateJson)!.Roles);
    }

    private static Comparer<int> Descending(bool isOn) => Comparer<int>.Create((a, b) => isOn ? b - a : a - b);

    private static (string? Problem, bool IsReloaded) Reload(string edit)
    {
        var results = Enumerable.Range(0, 2).Select(restarts =>
        {
            var replica = new GuardedReplica<Club>(new CommandSet<Club>().Command<Edit>("edit"));
            replica.Run(new Edit(edit));
            if (restarts > 0)
            {
                replica.Restart();
            }

            var before = replica.State;
            replica.Reload(ReloadNeed.Due);
            return (replica.Trust.Facts.Loss, before != replica.State);
        });
        return Assert.Single(results.Distinct());
    }

    private sealed record Edit(string Name) : ICommand<Club, bool>
    {
        public bool Apply(Club state, CommandContext context)
        {
            _edits[Name](state);
            return true;
        }
    }

    private sealed class Club
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Credit { get; set; } = 100;

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Motto { get; set; } = "row";

        public Meter? Meter { get; set; }

        public Tier? Tier { get; set; }

        public List<Tier> Tiers { get; set; } = [];

        public SortedSet<int> Prices { get; set; } = new(new Direction(1));

        public SortedSet<int> Ranks { get; set; } = new(Descending(true));

        public SortedDictionary<int, int> Lanes { get; set; } = new(new Ranking([1, 2]));

        public List<Plan> Plans { get; set; } = [];

        public List<string> Names { get; } = [];

        public (double, byte[], JsonElement)? Leaves { get; set; }

        public (ConcurrentDictionary<string, int>, ImmutableHashSet<string>)? Hashed { get; set; }
    }

    private sealed class Meter
    {
        public List<int> History { get; } = [];

        public int Value
        {
            get;
            set => History.Add(field = value);
        }
    }

    private sealed class Tier(string name)
    {
        public static Tier Gold { get; } = new("gold");

        public string Name { get; } = name;
    }

    private sealed record Plan(IReadOnlyList<string> Features)
    {
        public static Plan Free { get; } = new(["x", "y"]);
    }

    private sealed class Direction(int sign) : IComparer<int>
    {
        public int Compare(int x, int y) => sign * (x - y);
    }

    private sealed class Ranking(List<int> order) : IComparer<int>
    {
        public int Compare(int x, int y) => order.IndexOf(x) - order.IndexOf(y);
    }

    private sealed class User
    {
        private static readonly HashSet<string> _roles = new(StringComparer.OrdinalIgnoreCase) { "read" };
        private static readonly Dictionary<string, int> _limits = new(StringComparer.OrdinalIgnoreCase);
        private static readonly HashSet<string> _tags = ["new"];
        private static readonly Meter _meter = new();

        public HashSet<string> Roles { get; set; } = _roles;

        public Dictionary<string, int> Limits { get; set; } = _limits;

        public HashSet<string> Tags { get; } = _tags;

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public Meter Meter { get; } = _meter;
    }
}
