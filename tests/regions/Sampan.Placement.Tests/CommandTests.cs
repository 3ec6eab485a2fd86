using System.Text.Json;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>Purpose: the commands of the placement group accept what is new, and refuse what contradicts it.</summary>
public sealed class CommandTests
{
    private readonly TestPlacement _placement = new TestPlacement().Stores("x", "y", "z", "z");

    [Fact]
    public void Snapshots_contain_the_whole_state()
    {
        _ = PlacementCommands.CreateSet();
        _placement.Region(TestPlacement.Region(1, "..", [1, 2, 3]));
        Decide(1, Goal.OfSplit(0, "m"u8.ToArray()));
        _placement.Apply(new SetRule(TestPlacement.Rule("order/", voters: 1)));
        _placement.Apply(new PauseDecisions(_placement.Time.AddHours(1)));

        var json = JsonSerializer.Serialize(_placement.State, PlacementJson.Default.PlacementState);
        var restored = JsonSerializer.Deserialize(json, PlacementJson.Default.PlacementState);

        Assert.NotNull(restored);
        Assert.Equal(json, JsonSerializer.Serialize(restored, PlacementJson.Default.PlacementState));

        Assert.StartsWith("""{"Format":1,""", json, StringComparison.Ordinal);
        var refusal = Assert.Throws<InvalidDataException>(
            () => JsonSerializer.Deserialize("""{"Format":5}""", PlacementJson.Default.PlacementState));
        Assert.EndsWith("reads format 4: update this store", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(2, restored.Regions.Count);
        Assert.Equal(2, restored.Decisions.Count);
        Assert.Single(restored.Rules);
    }

    [Fact]
    public void Warnings_mark_the_stores_that_are_down_and_need_not_name_any()
    {
        Apply("""{"Warnings":["a warning"],"Down":[2,9]}""");
        Assert.Equal([2UL], FindDown());

        Apply("""{"Warnings":[]}""");
        Assert.Empty(FindDown());

        void Apply(string json) => _placement.Apply(
            Assert.IsType<SetWarnings>(JsonSerializer.Deserialize(json, PlacementJson.Default.SetWarnings)));

        ulong[] FindDown() => [.. _placement.State.Stores.Where(pair => pair.Value.IsDown).Select(pair => pair.Key)];
    }

    [Theory]
    [InlineData(1, 7, "of an earlier term")]
    [InlineData(3, 6, "of a leader without the latest entries")]
    public void Late_reports_change_nothing(ulong term, ulong version, string why)
    {
        _placement.Region(Report(term: 2, version: 7));

        _placement.Region(Report(term, version));

        Assert.True(_placement.State.Regions[1].Report is { Term: 2, Version: 7 }, why);

        static ReportedRegion Report(ulong term, ulong version) => new()
        {
            Region = 1,
            Term = term,
            Version = version,
            Leader = 1,
            Voters = [1, 2, 3],
            Learners = [],
        };
    }

    [Fact]
    public void Routes_contain_only_what_changed_since_a_version()
    {
        _placement.Region(TestPlacement.Region(1, "..p", [1, 2, 3])).Region(TestPlacement.Region(2, "p..", [1, 2, 3]));
        var all = new ReadRoutes(0).Read(_placement.State);

        _placement.Region(TestPlacement.Region(2, "p..", [1, 2, 3], mebibytes: 70));
        Assert.Empty(new ReadRoutes(all.Version).Read(_placement.State).Routes);
        _placement.Region(TestPlacement.Region(2, "p..", [2, 1, 3]));

        Assert.Equal([1UL, 2], all.Routes.Select(route => route.Region));
        var changed = new ReadRoutes(all.Version).Read(_placement.State);
        Assert.Equal(2UL, Assert.Single(changed.Routes).Leader);
        Assert.True(changed.IsComplete);
        Assert.Equal(2, new ReadRoutes(ulong.MaxValue).Read(_placement.State).Routes.Length);
    }

    [Fact]
    public void Decision_about_a_region_that_changed_since_is_refused()
    {
        var old = TestPlacement.Region(1, "..", [1, 2, 3]);
        _placement.Region(old).Region(TestPlacement.Region(1, "..", [1, 2, 4]));

        var refused = Assert.Throws<CommandException>(
            () => _placement.Apply(Commands.Decide.For(old, Goal.OfMembers([2, 3, 4], []), "a is silent")));

        Assert.Contains("region 1 has changed", refused.Message, StringComparison.Ordinal);
        Assert.Contains("version 1", refused.Message, StringComparison.Ordinal);
        Assert.Contains("members a b d", refused.Message, StringComparison.Ordinal);
        Assert.Null(_placement.State.Regions[1].Goal);
    }

    [Fact]
    public void New_region_is_created_by_one_store_and_its_incarnation()
    {
        _placement.Region(TestPlacement.Region(1, "..", [2, 1, 3]));

        Decide(1, Goal.OfSplit(0));

        var state = _placement.State;
        Assert.Equal([2UL], state.FindRegionsToCreate(2, "2"));
        Assert.Empty(state.FindRegionsToCreate(2, "another"));
        Assert.Empty(state.FindRegionsToCreate(1, "1"));
        Assert.Equal([1UL, 2, 3], state.Regions[2].Goal?.Voters);
        Assert.Equal(
            ["move half of its bytes to region 2", "change its members to a b c"],
            state.Decisions.Select(decision => decision.Text));

        _placement.Region(TestPlacement.Region(2, null, [2]));
        Assert.Empty(state.FindRegionsToCreate(2, "2"));
    }

    [Fact]
    public void Removed_store_creates_no_region_and_is_ignored_until_it_has_a_new_incarnation()
    {
        _placement.Region(TestPlacement.Region(1, "..", [2, 1, 3]));
        Decide(1, Goal.OfSplit(0));

        Assert.True(_placement.Apply(new RemoveStore(2)));

        Assert.Equal([1UL], _placement.State.Regions.Keys);
        Assert.Null(_placement.State.Regions[1].Goal);
        Assert.All(_placement.State.Decisions, decision => Assert.NotNull(decision.Failure));
        Assert.False(_placement.Apply(new Report { Store = TestPlacement.Store(2), Regions = [] }));
        var again = TestPlacement.Store(2) with { Incarnation = "new" };
        Assert.True(_placement.Apply(new Report { Store = again, Regions = [] }));
        Assert.False(_placement.State.Stores[2].IsRemoved);
    }

    [Fact]
    public void Scheduler_replaces_no_goal_that_it_has_not_seen()
    {
        _placement.Region(TestPlacement.Region(1, "..", [1, 2]));
        var overview = new ClusterOverview(
            _placement.State,
            _placement.State.Stores.Keys.ToDictionary(store => store, _ => TimeSpan.Zero),
            _placement.Time,
            new PlacementOptions());
        var outdated = Assert.IsType<Decide>(PlacementScheduler.FindNext(overview));

        var split = Decide(1, Goal.OfSplit(0, "m"u8.ToArray()));

        Assert.Throws<CommandException>(() => _placement.Apply(outdated));
        Assert.Equal(split, _placement.State.Regions[1].Goal?.Decision);
    }

    [Fact]
    public void History_says_how_a_decision_ended()
    {
        _placement.Region(TestPlacement.Region(1, "..", [1, 2, 3]));
        var first = Decide(1, Goal.OfLeader(2));
        var second = Decide(1, Goal.OfLeader(3));

        Assert.False(_placement.Apply(new EndGoal(1, first)));
        Assert.True(_placement.Apply(new EndGoal(1, second)));

        var history = new ListDecisions().Read(_placement.State);
        Assert.Equal(["make c its leader", "make b its leader"], history.Select(decision => decision.Text));
        Assert.Equal([null, "decision 2 replaced it"], history.Select(decision => decision.Failure));
        Assert.All(history, decision => Assert.NotNull(decision.EndTime));
        for (var i = 0; i < PlacementState.DecisionsMax; i++)
        {
            Decide(1, Goal.OfLeader(2));
        }

        Assert.Equal(PlacementState.DecisionsMax, _placement.State.Decisions.Count);
        Assert.Equal(3UL, _placement.State.Decisions[0].Number);
    }

    [Fact]
    public void Goals_that_make_no_sense_are_refused()
    {
        _placement.Region(TestPlacement.Region(1, "..p", [1, 2, 3]))
            .Region(TestPlacement.Region(2, "p..t", [1, 2, 3]))
            .Region(TestPlacement.Region(3, "t..", [1, 2, 3]))
            .Region(TestPlacement.Region(4, null, [1]));
        _placement.Apply(new SetRule(TestPlacement.Rule("a/", keepTogether: 2)));
        Decide(2, Goal.OfSplit(4));

        AssertRefused(Goal.OfMembers([1, 2], []), "region 1 would have 2 voters; it must have at least 3");
        AssertRefused(Goal.OfMembers([1, 2, 3], [3]), "a store has two members of region 1; it can have one");
        AssertRefused(Goal.OfMembers([1, 2, 9], []), "there is no store 9");
        AssertRefused(Goal.OfLeader(4), "d has no voter of region 1; the voters are a b c");
        AssertRefused(Goal.OfSplit(0, "q"u8.ToArray()), "the key q is not within the range (first) .. p of region 1");
        AssertRefused(Goal.OfSplit(0, "a/1/x"u8.ToArray()), "the key a/1/x is within a/1/, whose keys stay together");
        AssertRefused(Goal.OfSplit(2), "there is no empty region 2");
        AssertRefused(Goal.OfSplit(4), "region 4 will get keys of region 2");
        AssertRefused(Goal.OfMerge(3), "region 3 has no keys next to those of region 1");
    }

    private ulong Decide(ulong region, Goal goal) => _placement.Apply(Commands.Decide.For(
        _placement.State.Regions[region].Report ?? throw new InvalidOperationException(), goal, "a test wants it"));

    private void AssertRefused(Goal goal, string message) =>
        Assert.Equal(message, Assert.Throws<CommandException>(() => Decide(1, goal)).Message);
}
