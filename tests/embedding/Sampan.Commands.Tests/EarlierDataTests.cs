using System.Buffers;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Sampan.Guarding;
using Sampan.Machine;
using Sampan.Sessions;
using Sampan.TestSupport;

namespace Sampan.Commands.Tests;

/// <summary>Purpose: snapshots and log entries that only earlier versions write give the same state.</summary>
public sealed class EarlierDataTests
{
    [Theory]
    [InlineData("state-history-1.txt")]
    [InlineData("state-notes-1.txt")]
    [InlineData("state-notes-1-initial-values.txt")]
    [InlineData("state-notes-2.txt")]
    public void A_stored_snapshot_restores_the_free_slot_of_a_dictionary(string name)
    {
        var replica = Install(name, new CommandSet<Of<Dictionary<string, int>>>().Command<Remove>("step"));
        Assert.Equal(LinesOf("state-notes-1-initial-values.txt"), replica.Snapshot().Contents);
        replica.State.Value["c"] = 1;
        Assert.Equal("""{"Value":{"c":1,"b":1}}""", replica.Json);
    }

    [Fact]
    public void The_commands_beside_notes_of_format_2_do_not_run()
    {
        var replica = Install("state-notes-2.txt", new());
        replica.State.Value["c"] = 1;
        Assert.Equal(("""{"Value":{"c":1,"b":1}}""", 0), (replica.Json, replica.Reports.Count));
    }

    /// <summary>A leader of version 0.4 proposes both kinds, and its replica then continues without the slot.</summary>
    [Theory]
    [InlineData("01")]
    [InlineData("02")]
    public void A_reload_entry_removes_the_free_slot(string need)
    {
        var replica = Install("state-notes-2.txt", new());
        replica.Apply(Convert.FromHexString($"02{new string('0', 50)}{need}"));
        replica.State.Value["c"] = 1;
        Assert.Equal("""{"Value":{"b":1,"c":1}}""", replica.Json);
    }

    [Fact]
    public void A_replay_of_enums_as_numbers_is_verified_and_continues_with_names()
    {
        // A set with its own resolver writes enums as numbers.
        var numbers = new CommandSet<Order>(new DefaultJsonTypeInfoResolver()).Command<Advance>("advance");
        var names = new CommandSet<Order>().Command<Advance>("advance");
        var killed = new GuardedReplica<Order>(numbers, new() { Build = 1 });
        Advance[] steps = [new(Stage.Paid, Extras.Gift | Extras.Express), new(Stage.Shipped, Extras.None)];
        var results = Array.ConvertAll(steps, killed.Run);
        Assert.Equal("""{"Stages":[1,2],"Extras":3,"Counts":{"Paid":1,"Shipped":1}}""", killed.Json);

        var upgraded = new GuardedReplica<Order>(names, new GuardRules { Build = 2 }, killed.Record);
        Assert.Equal(results, steps.Select(step => upgraded.Run(numbers.Encode(step))));
        Assert.Equal(["0", "1"], results);
        Assert.Equal((null, TrustActions.SaveState), (upgraded.Machine.Refusal, upgraded.Actions));
        Assert.StartsWith("""{"Stages":["Paid","Shipped"],"Extras":"Gift, Express",""", upgraded.Json);
        Assert.Equal(
            """{"Stage":"Shipped","Extras":"None"}""",
            Encoding.UTF8.GetString(RequestFormat.JsonOf(names.Encode(steps[1])).Span));

        // Replicas of both versions do not differ.
        killed.Check();
        upgraded.Check();
        var (earlier, current) = (killed.Trust.Facts.Checks[^1].Digest!, upgraded.Trust.Facts.Checks[^1].Digest!);
        Assert.Null(earlier.FindDifference(current.Bytes.Span));
        Assert.Null(current.FindDifference(earlier.Bytes.Span));
    }

    private static GuardedReplica<Of<Dictionary<string, int>>> Install(
        string name, CommandSet<Of<Dictionary<string, int>>> commands)
    {
        var files = LinesOf(name).Select(line => line.Split(": "))
            .Select(file => (file[0], new ReadOnlySequence<byte>(Convert.FromHexString(file[1]))));
        var replica = new GuardedReplica<Of<Dictionary<string, int>>>(commands);
        replica.Machine.Install(new MemorySnapshot(new FrozenFiles([.. files])));
        return replica;
    }

    private static string[] LinesOf(string file) =>
        File.ReadAllLines(Path.Combine(RepositoryRoot.Path, "tests/compatibility", file));

    private enum Stage
    {
        Placed,
        Paid,
        Shipped,
    }

    [Flags]
    private enum Extras
    {
        None = 0,
        Gift = 1,
        Express = 2,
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

    private sealed class Order
    {
        public List<Stage> Stages { get; set; } = [];

        public Extras Extras { get; set; }

        public Dictionary<Stage, int> Counts { get; set; } = [];
    }

    private sealed record Advance(Stage Stage, Extras Extras) : ICommand<Order, Stage>
    {
        public Stage Apply(Order state, CommandContext context)
        {
            var before = state.Stages.LastOrDefault();
            state.Stages.Add(Stage);
            state.Extras |= Extras;
            state.Counts[Stage] = state.Counts.GetValueOrDefault(Stage) + 1;
            return before;
        }
    }
}
