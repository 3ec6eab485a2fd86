using System.Text;
using System.Text.Json.Serialization;
using Sampan.Json;
using Sampan.Machine;
using Sampan.Sessions;
using Sampan.TestSupport;

namespace Sampan.Commands.Tests;

/// <summary>Purpose: what JSON or a changed class would lose is reported before it is lost.</summary>
public sealed class StateGuardTests
{
    private readonly GuardedReplica<Shop> _shop = new(new CommandSet<Shop>().Command<Edit>("edit"));

    [Theory]
    [InlineData("shared", "$.Items[a] is also referenced from another place")]
    [InlineData("derived", "$.Last loses its type Gift. Name that type in a [JsonDerivedType] attribute of Item")]
    [InlineData("text", "$.Last.Name changes")]
    [InlineData("key", "$.Items[?] changes")]
    [InlineData("comparer", "$.Items loses its comparer")]
    [InlineData("cycle", "$.Last.Next.Next.Next.Next.Next.Next... refers to its own parent")]
    public void What_JSON_would_lose_is_named_and_survives_a_restart_and_a_backup(string edit, string problem)
    {
        _shop.Run(new Edit(edit));
        _shop.Reload(ReloadNeed.Due);
        _shop.Restart();
        _shop.Machine.Install(new MemorySnapshot(_shop.Machine.BeginBackup()));
        _shop.Machine.CheckIfSmall();
        Assert.Contains(problem, _shop.Check?.Problem);
    }

    [Theory]
    [InlineData("deep")]
    [InlineData("harmless")]
    public void An_ordinary_state_is_reloaded_when_its_history_is_long(string edit)
    {
        _shop.Run(new Edit(edit));
        Assert.Equal(ReloadNeed.None, _shop.Need);
        _shop.Run(new Edit(new string('x', 300_000)));
        Assert.Equal(ReloadNeed.Due, _shop.Need);
        Assert.InRange(new MemorySnapshot(_shop.Machine.BeginBackup()).LengthBytes, 1, 10_000);
        var json = _shop.Json;
        _shop.Reload(ReloadNeed.Due);
        Assert.Equal((ReloadNeed.None, null, json), (_shop.Need, _shop.Check?.Problem, _shop.Json));
        Assert.InRange(new MemorySnapshot(_shop.Machine).LengthBytes, 1, 10_000);
    }

    [Fact]
    public void A_loss_postpones_the_reload_until_memory_is_short()
    {
        _shop.Run(new Edit("shared"));
        _shop.Machine.CheckIfSmall();
        var large = new Edit(new string('x', 6_000_000));
        var needs = Enumerable.Range(0, 12).Select(_ => (_shop.Run(large), _shop.Need).Need);
        Assert.Equal(Enumerable.Repeat(ReloadNeed.None, 12), needs);
        Assert.Equal(ReloadNeed.Overdue, NeedWith(freeBytes: 400_000_000));

        // If no reload comes, the history is dropped.
        Assert.Equal(ReloadNeed.None, NeedWith(freeBytes: 200_000_000));
        _shop.Reload(ReloadNeed.Overdue);
        Assert.Contains("A reload has changed the state", Assert.Single(_shop.Warnings));

        ReloadNeed NeedWith(long freeBytes)
        {
            _shop.FreeBytes = freeBytes;
            _shop.Run(new Edit("nothing"));
            return _shop.Need;
        }
    }

    [Fact]
    public void The_first_command_of_each_minute_is_checked_unless_it_is_old()
    {
        _shop.TimeTicks += TimeSpan.TicksPerMinute;
        _shop.Run(new Edit("harmless"));
        Assert.Null(_shop.Check);
        var current = new GuardedReplica<Shop>(
            new CommandSet<Shop>().Command<Edit>("edit"), timeTicks: new DateTime(9000, 1, 1).Ticks);
        for (var i = 0; i < 4; i++)
        {
            current.Run(new Edit("harmless"));
            current.TimeTicks += TimeSpan.TicksPerMinute / 2;
            Assert.Equal(i < 2 ? 2UL : 4UL, current.Check?.Index);
        }
    }

    [Fact]
    public void A_changed_or_removed_command_does_not_change_the_saved_state()
    {
        _shop.Run(new Edit("random"));
        var json = _shop.Json;
        var later = new GuardedReplica<Shop>(new());
        later.Machine.Install(new MemorySnapshot(_shop.Machine));
        _shop.Restart();
        Assert.Equal((json, json), (_shop.Json, later.Json));
        Assert.Contains("now give another value at $.Last.Name", Assert.Single(_shop.Warnings));
        Assert.Contains("now fail with InvalidDataException", Assert.Single(later.Warnings));
    }

    [Fact]
    public void A_renamed_property_is_refused_and_a_removed_one_is_reported()
    {
        var first = new GuardedReplica<Of<List<Named>>>(new());
        first.Machine.State.Value.Add(new("tea"));
        var snapshot = new MemorySnapshot(first.Machine);
        Assert.StartsWith(
            "The snapshot has Renamed.Name, but the class has Title instead. Nothing is lost.",
            Assert.Throws<InvalidDataException>(() => WarningsOf<Renamed>(snapshot)).Message);
        Assert.Contains("that data is dropped", Assert.Single(WarningsOf<Removed>(snapshot)));
        Assert.Empty(WarningsOf<Discarded>(snapshot));
        Assert.Empty(WarningsOf<Item>(snapshot));

        // A machine without a guard reads and writes the files of an earlier release.
        var earlier = new CommandStateMachine<Of<List<Named>>>(new());
        earlier.Install(snapshot);
        Assert.Single(WarningsOf<Renamed>(new MemorySnapshot(earlier)));
        Assert.Throws<InvalidDataException>(() => WarningsOf<Renamed>(new MemorySnapshot(earlier), isStrict: true));
    }

    [Fact]
    public void A_renamed_property_of_a_command_is_reported()
    {
        _shop.Run(RequestFormat.EncodeCommand("edit"u8, """{"Sort":"deep"}"""u8));
        Assert.Contains("\"edit\" with Edit.Sort instead of Kind", Assert.Single(_shop.Warnings));
    }

    [Theory]
    [InlineData("""{"Items":{"b":{},"a":{"Name":"x"}},"Tags":[2,1],"Last":null,"Later":1}""", null)]
    [InlineData("""{"Items":{"a":{"Name":"y"},"b":{}},"Tags":[1,2]}""", "$.Items[a].Name")]
    [InlineData("""{"Items":{"a":{"Name":"x"},"b":{},"\n":{}},"Tags":[1,2]}""", "$.Items[?]")]
    [InlineData("""{"Items":{"a":{"Name":"x"},"b":{}},"Tags":[1]}""", "$.Tags[1]")]
    public void Only_different_values_are_a_difference(string other, string? path) => Assert.Equal(
        path,
        StoredJson.FindDifference(
            """{"Items":{"a":{"Name":"x"},"b":{}},"Tags":[1,2]}"""u8.ToArray(),
            Encoding.UTF8.GetBytes(other),
            new CommandSet<Shop>().StateJson));

    [Fact]
    public void Format_1_of_the_history_restores_the_free_slot_of_a_dictionary()
    {
        var lines = File.ReadAllLines(Path.Combine(RepositoryRoot.Path, "tests/compatibility/state-history-1.txt"));
        var files = lines.Select(line => line.Split(": ")).Select(file => (file[0], Convert.FromHexString(file[1])));
        var replica = new GuardedReplica<Of<Dictionary<string, int>>>(
            new CommandSet<Of<Dictionary<string, int>>>().Command<Remove>("step"));
        replica.Machine.Install(new MemorySnapshot(new FrozenFiles([.. files])));
        Assert.Equal(lines, new MemorySnapshot(replica.Machine).Contents);
        replica.Machine.State.Value["c"] = 1;
        Assert.Equal("""{"Value":{"c":1,"b":1}}""", replica.Json);
    }

    private static List<string> WarningsOf<TItem>(MemorySnapshot snapshot, bool isStrict = false)
    {
        var replica = new GuardedReplica<Of<List<TItem>>>(new(), isStrict);
        replica.Machine.Install(snapshot);
        return replica.Warnings;
    }

    private sealed class Of<TValue>
        where TValue : new()
    {
        public TValue Value { get; set; } = new();
    }

    private sealed record Remove(int Number) : ICommand<Of<Dictionary<string, int>>, bool>
    {
        public bool Apply(Of<Dictionary<string, int>> state, CommandContext context) =>
            (Number, context.Position.Index, context.Time.Ticks) == (7, 5, 9) && state.Value.Remove("a");
    }

    private sealed record Named(string Name);

    private sealed record Renamed(string Title);

    private sealed record Removed;

    private sealed record Discarded(string Title)
    {
        [JsonIgnore]
        public string? Name { get; set; }
    }

    private class Item
    {
        public string? Name { get; set; }

        public Item? Next { get; set; }
    }

    private sealed class Gift : Item;

    private sealed class Shop
    {
        public Item Last { get; set; } = new();

        public Dictionary<string, Item> Items { get; set; } = [];

        public HashSet<int> Tags { get; } = [];

        public List<Named> Names { get; } = [];
    }

    private sealed record Edit(string Kind) : ICommand<Shop, bool>
    {
        public bool Apply(Shop state, CommandContext context)
        {
            object? changed = Kind switch
            {
                "shared" => state.Items["a"] = state.Last,
                "derived" => state.Last = new Gift(),
                "text" => state.Last.Name = "🚣"[..1],
                "key" => state.Items["🚣"[..1]] = new(),
                "comparer" => state.Items = new(StringComparer.OrdinalIgnoreCase),
                "cycle" => state.Last.Next = state.Last,
                "deep" => state.Last = Enumerable.Range(0, 200).Aggregate(new Item(), (to, _) => new() { Next = to }),
                "harmless" => state.Items = new(StringComparer.Ordinal),
                "random" => state.Last.Name = $"{Guid.NewGuid()}",
                _ => null,
            };
            // An object that cannot change may be shared.
            state.Names.AddRange(Enumerable.Repeat(new Named("tea"), 2));
            return changed is not null;
        }
    }
}
