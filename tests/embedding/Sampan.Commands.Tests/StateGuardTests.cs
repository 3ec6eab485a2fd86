using System.Text;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Sampan.Guarding;
using Sampan.Json;
using Sampan.Machine;
using Sampan.Sessions;

namespace Sampan.Commands.Tests;

/// <summary>Purpose: what JSON or a changed class would lose is reported before it is lost.</summary>
public sealed class StateGuardTests
{
    private static readonly GuardRules _accepting = new() { AcceptsChanges = true };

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
        _shop.Machine.Install(new MemorySnapshot(_shop.Machine));
        Assert.Contains(problem, _shop.Check());
    }

    [Theory]
    [InlineData("shared", "$.Items[a] is also referenced from another place")]
    [InlineData("derived", "$.Last loses its type Gift")]
    public void A_large_state_that_JSON_would_change_stays_in_the_log(string edit, string problem)
    {
        var accepting = new GuardedReplica<Shop>(new CommandSet<Shop>().Command<Edit>("edit"), _accepting);
        foreach (var replica in new[] { _shop, accepting })
        {
            replica.Run(new Edit("large"));
            Assert.Null(replica.Check());
            replica.Run(new Edit(edit));
            Assert.Null(replica.Machine.TryBeginSnapshot());
            Assert.Contains(problem, replica.Machine.SnapshotObjection);
        }

        var refusal = Assert.Throws<InvalidOperationException>(_shop.Machine.BeginSnapshot).Message;
        Assert.Contains(problem, refusal);
        Assert.Contains("AcceptChanges to 00000000", refusal);
        accepting.Machine.BeginSnapshot().Dispose();
        Assert.StartsWith("A backup differs from the state.", accepting.Reports[^1]);
    }

    [Theory]
    [InlineData("deep")]
    [InlineData("harmless")]
    public void The_snapshot_of_an_ordinary_state_has_no_commands(string edit)
    {
        _shop.Run(new Edit(edit));
        _shop.Run(new Edit(new string('x', 100_000)));
        var (json, later) = (_shop.Json, new GuardedReplica<Shop>(new()));
        Assert.InRange(_shop.Snapshot().LengthBytes, 1, 10_000);
        later.Machine.Install(_shop.Snapshot());
        Assert.Equal((json, 0), (later.Json, later.Reports.Count));
    }

    [Fact]
    public void Lack_of_memory_leaves_the_history_to_the_log_and_changes_no_state()
    {
        _shop.Run(new Edit("shared"));
        _shop.Check();
        _shop.FreeBytes = 50_000_000;
        Assert.Null(_shop.Machine.SnapshotObjection);
        _shop.Run(new Edit(new string('x', 17_000_000)));
        Assert.Contains("is also referenced", _shop.Machine.SnapshotObjection);
        Assert.Equal((false, _shop.State.Last), (_shop.Trust.NeedsReload, _shop.State.Items["a"]));

        _shop.Reload(ReloadNeed.Overdue);
        Assert.Contains("A reload has changed the state", _shop.Reports[^1]);
        Assert.Null(_shop.Machine.SnapshotObjection);
    }

    [Theory]
    [InlineData("shared", false, "without that value, set the option AcceptChanges to 00000abc.")]
    [InlineData("shared", true, null)]
    [InlineData("cycle", true, "the store keeps all commands, so nothing is lost.")]
    public void A_state_that_stays_inexact_stops_its_group_unless_the_operator_accepts_a_reload(
        string edit, bool isAccepted, string? refusal)
    {
        var commands = new CommandSet<Shop>().Command<Edit>("edit");
        var rules = new GuardRules { Build = 0xabc, AcceptsChanges = isAccepted };
        var keeper = new StateKeeper<Shop>(_shop.Machine.Inner, commands, rules, _shop.Trust, _shop);
        _shop.Run(new Edit(edit));
        keeper.Begin(history: null, sizeBytes: 0, wasInexact: true);
        keeper.Inspect();
        Assert.False(keeper.NeedsReload);

        var megabyte = new byte[1024 * 1024];
        for (var i = 0; i <= 1024; i++)
        {
            keeper.EndBatch();
            keeper.Record(default, megabyte);
        }

        Assert.Equal(refusal is null, keeper.NeedsReload);
        Assert.EndsWith(refusal ?? "continues", Record.Exception(keeper.EndBatch)?.Message ?? "continues");
    }

    [Fact]
    public void A_changed_or_removed_command_does_not_change_the_saved_state()
    {
        _shop.Run(new Edit("shared"));
        _shop.Run(new Edit("random"));
        var json = _shop.Json;
        var later = new GuardedReplica<Shop>(new());
        later.Machine.Install(_shop.Snapshot());
        _shop.Restart();
        Assert.Equal((json, json), (_shop.Json, later.Json));
        Assert.Contains("now give another value at $.Last.Name", _shop.Reports[^1]);
        Assert.Contains("now fail with InvalidDataException", Assert.Single(later.Reports));
    }

    [Fact]
    public void A_renamed_or_removed_property_is_refused()
    {
        var snapshot = SnapshotOf(new Named("tea"));
        Assert.StartsWith(
            "The snapshot has Renamed.Name,",
            Assert.Throws<InvalidDataException>(() => ReportsOf<Renamed>(snapshot)).Message);
        Assert.Throws<InvalidDataException>(() => ReportsOf<Removed>(snapshot));
        Assert.Empty(ReportsOf<Discarded>(snapshot));
        Assert.Empty(ReportsOf<Item>(snapshot));
        Assert.Empty(ReportsOf<Extended>(snapshot));

        // A machine without a guard reads and writes the files of an earlier release.
        var earlier = new CommandStateMachine<Of<List<Named>>>(new());
        earlier.Install(snapshot);
        Assert.Throws<InvalidDataException>(() => ReportsOf<Renamed>(new MemorySnapshot(earlier)));
    }

    [Fact]
    public void A_snapshot_drops_data_only_if_the_operator_accepts_it()
    {
        var snapshot = SnapshotOf(new Named("tea"));
        var rules = new GuardRules { Build = 0xabc };
        Assert.EndsWith(
            "set the option AcceptChanges to 00000abc.",
            Assert.Throws<InvalidDataException>(() => ReportsOf<Removed>(snapshot, rules)).Message);
        Assert.Single(ReportsOf<Removed>(snapshot, rules with { AcceptsChanges = true }));
        Assert.Empty(ReportsOf<Removed>(SnapshotOf(new Named(string.Empty)), rules));
        Assert.Empty(ReportsOf<Removed>(SnapshotOf(new Named($"{Guid.Empty}")), rules));
    }

    [Fact]
    public void An_earlier_version_drops_a_new_property_while_that_has_its_initial_value()
    {
        Assert.Empty(ReportsOf<Removed>(SnapshotOf(new Preset())));
        Assert.Throws<InvalidDataException>(() => ReportsOf<Removed>(SnapshotOf(new Preset(Limit: 6))));
        Assert.Throws<InvalidDataException>(() => ReportsOf<Removed>(SnapshotOf(new Preset { Tags = ["b"] })));
    }

    [Fact]
    public void Zero_and_false_are_data_if_the_initial_value_is_another()
    {
        Assert.Empty(ReportsOf<Card>(SnapshotOf(new LaterCard("ann") { Number = 1 })));
        LaterCard[] changed = [new("ann", IsActive: false) { Number = 1 }, new("ann", Limit: 0) { Number = 1 }];
        foreach (var card in changed)
        {
            Assert.Throws<InvalidDataException>(() => ReportsOf<Card>(SnapshotOf(card)));
        }
    }

    [Fact]
    public void A_new_and_a_retired_property_are_no_rename_while_nothing_is_lost()
    {
        Assert.Empty(ReportsOf<ColoredCard>(SnapshotOf(new LaterCard("ann") { Number = 1 })));
    }

    [Fact]
    public void Without_recorded_initial_values_a_renamed_property_does_not_replace_false()
    {
        // A machine without a guard writes a snapshot without notes.
        var earlier = new CommandStateMachine<Of<List<Switch>>>(new());
        earlier.Install(SnapshotOf(new Switch(Enabled: false)));
        var snapshot = new MemorySnapshot(earlier);
        Assert.StartsWith(
            "The snapshot has RenamedSwitch.Enabled,",
            Assert.Throws<InvalidDataException>(() => ReportsOf<RenamedSwitch>(snapshot)).Message);
        Assert.Empty(ReportsOf<Removed>(snapshot));
    }

    [Fact]
    public void The_refusal_names_the_property_that_has_data()
    {
        var snapshot = SnapshotOf(new LaterCard("ann", Limit: 3) { Number = 1 });
        Assert.StartsWith(
            "The snapshot has ColoredCard.Limit,",
            Assert.Throws<InvalidDataException>(() => ReportsOf<ColoredCard>(snapshot)).Message);
    }

    [Fact]
    public void A_check_measures_the_objects_of_the_state()
    {
        var replica = new GuardedReplica<Of<Dictionary<string, Named>>>(new());
        var before = GC.GetAllocatedBytesForCurrentThread();
        replica.State.Value.EnsureCapacity(20_000);
        for (var i = 0; i < 20_000; i++)
        {
            replica.State.Value[i.ToString("D12", provider: null)] = new Named(new string('x', i % 50));
        }

        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        replica.Check();
        Assert.InRange(replica.Trust.ObjectBytes, 0.85 * allocated, 1.05 * allocated);
    }

    [Fact]
    public void A_change_at_the_end_of_a_large_state_is_noticed()
    {
        var all = Enumerable.Range(0, 100_000).Select(number => $"{number}").Append("tea").Append("TEA");
        var counts = new Counts();
        all.ToList().ForEach(name => counts.All[name] = 1);
        Assert.Throws<InvalidDataException>(() => ReportsOf<Merged>(SnapshotOf(counts)));
        Assert.Empty(ReportsOf<Counts>(SnapshotOf(counts)));
    }

    [Fact]
    public void A_collection_that_merges_stored_keys_is_noticed()
    {
        var snapshot = SnapshotOf(new Counts { All = { ["tea"] = 1, ["TEA"] = 2 } });
        Assert.Throws<InvalidDataException>(() => ReportsOf<Merged>(snapshot));
        Assert.StartsWith(
            "Loading the snapshot changes $.Value[*].All.", Assert.Single(ReportsOf<Merged>(snapshot, _accepting)));
    }

    [Fact]
    public void An_inserted_member_of_an_enum_changes_no_stored_value()
    {
        var replica = new GuardedReplica<Of<List<Later.Side>>>(new());
        replica.Machine.Install(SnapshotOf(Earlier.Side.Sell));
        Assert.Equal([Later.Side.Sell], replica.State.Value);

        Assert.Empty(ReportsOf<Later.Mode>(SnapshotOf(Later.Mode.Settled)));
        Assert.Empty(ReportsOf<Later.Side>(NumbersOf(Earlier.Side.Buy)));
        Assert.StartsWith(
            "Side.Sell was stored as 1 at $.Value[*], but is now 2",
            Assert.Throws<InvalidDataException>(() => ReportsOf<Later.Side>(NumbersOf(Earlier.Side.Sell))).Message);
    }

    [Fact]
    public void A_renamed_property_of_a_command_stops_the_group_unless_the_operator_accepts_it()
    {
        var command = RequestFormat.EncodeCommand("edit"u8, """{"Sort":"deep"}"""u8);
        var accepting = new GuardedReplica<Shop>(new CommandSet<Shop>().Command<Edit>("edit"), _accepting);
        accepting.Run(command);
        Assert.Contains("\"edit\" with Edit.Sort instead of Kind", Assert.Single(accepting.Reports));
        Assert.Contains("Nothing is lost", Assert.Throws<InvalidDataException>(() => _shop.Run(command)).Message);
    }

    [Fact]
    public void A_command_that_changes_the_state_before_it_refuses_is_reported()
    {
        _shop.Run(new Edit("harmless"));
        _shop.Run(new Edit("refuse"));
        Assert.Empty(_shop.Reports);
        _shop.Run(new Edit("refuse late"));
        Assert.Contains("has changed $.Tags", Assert.Single(_shop.Reports));
    }

    [Theory]
    [InlineData("""{"Items":{"b":{},"a":{"Name":"x","Next":null}},"Tags":[2,1],"Later":1}""", null)]
    [InlineData("""{"Items":{"a":{"Name":"y"},"b":{}},"Tags":[1,2]}""", "$.Items[*].Name")]
    [InlineData("""{"Items":{"b":{"Name":"x"},"a":{}},"Tags":[1,2]}""", "$.Items[*].Name")]
    [InlineData("""{"Items":{"a":{"Next":{"Name":"x"}},"b":{}},"Tags":[1,2]}""", "$.Items[*]")]
    [InlineData("""{"Items":{"a":{"Name":"x"},"c":{}},"Tags":[1,2]}""", "$.Items")]
    [InlineData("""{"Items":{"a":{"Name":"x"},"b":{}},"Tags":[1,3]}""", "$.Tags[*]")]
    public void Only_different_values_are_a_difference(string other, string? path)
    {
        var scan = new JsonScan(new CommandSet<Shop>().StateJson);
        var digest = scan.Run(new("""{"Items":{"a":{"Name":"x"},"b":{}},"Tags":[1,2]}"""u8.ToArray()));
        Assert.Equal(path, digest.FindDifference(scan.Run(new(Encoding.UTF8.GetBytes(other))).Bytes.Span));
    }

    [Theory]
    [InlineData("""{"Limit":null,"IsOpen":null,"Any":null,"Count":0}""", null)]
    [InlineData("""{"Limit":0,"IsOpen":null,"Any":null}""", "$.Limit")]
    [InlineData("""{"Limit":null,"IsOpen":false,"Any":null}""", "$.IsOpen")]
    [InlineData("""{"Limit":null,"IsOpen":null,"Any":0}""", "$.Any")]
    public void Null_is_neither_zero_nor_false(string other, string? path)
    {
        var scan = new JsonScan(new CommandSet<Optional>().StateJson);
        var digest = scan.Run(new("""{"Limit":null,"IsOpen":null,"Any":null}"""u8.ToArray()));
        Assert.Equal(path, digest.FindDifference(scan.Run(new(Encoding.UTF8.GetBytes(other))).Bytes.Span));
    }

    [Theory]
    [InlineData("""[{"Item1":"bob","Item2":[2]},{"Item1":"ann","Item2":[3,1]}]""", null)]
    [InlineData("""[{"Item1":"ann","Item2":[2]},{"Item1":"bob","Item2":[1,3]}]""", "$.Value[*]")]
    [InlineData("""[{"Item1":"ann","Item2":[1,2]},{"Item1":"bob","Item2":[3]}]""", "$.Value[*]")]
    public void The_elements_of_a_set_are_compared_whole(string other, string? path)
    {
        var scan = new JsonScan(new CommandSet<Of<HashSet<(string, HashSet<int>)>>>().StateJson);
        var digest = DigestOf("""[{"Item1":"ann","Item2":[1,3]},{"Item1":"bob","Item2":[2]}]""");
        Assert.Equal(path, digest.FindDifference(DigestOf(other).Bytes.Span));

        StateDigest DigestOf(string set) => scan.Run(new(Encoding.UTF8.GetBytes($$"""{"Value":{{set}}}""")));
    }

    private static MemorySnapshot SnapshotOf<TItem>(TItem item, CommandSet<Of<List<TItem>>>? commands = null)
    {
        var replica = new GuardedReplica<Of<List<TItem>>>(commands ?? new());
        replica.State.Value.Add(item);
        return replica.Snapshot();
    }

    // A set with its own resolver writes enums as numbers.
    private static MemorySnapshot NumbersOf<TItem>(TItem item) =>
        SnapshotOf(item, new(new DefaultJsonTypeInfoResolver()));

    private static List<string> ReportsOf<TItem>(MemorySnapshot snapshot, GuardRules? rules = null)
    {
        var replica = new GuardedReplica<Of<List<TItem>>>(new(), rules);
        replica.Machine.Install(snapshot);
        return replica.Reports;
    }

    private static class Earlier
    {
        public enum Side
        {
            Buy,
            Sell,
        }
    }

    private static class Later
    {
        public enum Side
        {
            Buy,
            Hold,
            Sell,
        }

        public enum Mode
        {
            Open,
            [JsonStringEnumMemberName("Paid")]
            Settled,
        }
    }

    private sealed class Counts
    {
        public Dictionary<string, int> All { get; } = [];
    }

    private sealed class Merged
    {
        public Dictionary<string, int> All { get; } = new(StringComparer.OrdinalIgnoreCase);
    }

    private sealed class Of<TValue>
        where TValue : new()
    {
        public TValue Value { get; set; } = new();
    }

    private sealed record Named(string Name);

    private sealed record Renamed(string Title);

    private sealed record Removed;

    private sealed record Switch(bool Enabled = true);

    private sealed record RenamedSwitch(bool IsEnabled = true);

    private sealed record Extended(string Name, string Unit = "kg");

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
                "large" => state.Last.Name = new string('x', 5_000_000),
                "refuse" => throw new CommandException("no"),
                "refuse late" when state.Tags.Add(1) => throw new CommandException("no"),
                _ => null,
            };
            // An object that cannot change may be shared.
            state.Names.AddRange(Enumerable.Repeat(new Named("tea"), 2));
            return changed is not null;
        }
    }

    private sealed record Preset(int Limit = 5)
    {
        public List<string> Tags { get; init; } = ["a"];
    }

    private sealed record Card(string Owner, int Number);

    private sealed record ColoredCard(string Owner, int Number, string? Color = null);

    // No object of it can be read from an empty one.
    private sealed record LaterCard(string Owner, bool IsActive = true, int? Limit = null)
    {
        public string Owner { get; } = Owner ?? throw new ArgumentNullException(nameof(Owner));

        public required int Number { get; init; }
    }

    private sealed class Optional
    {
        public int? Limit { get; set; }

        public bool? IsOpen { get; set; }

        public System.Text.Json.Nodes.JsonNode? Any { get; set; }

        public int Count { get; set; }
    }
}
