using System.Text;
using Sampan.Base;
using Sampan.Model;
using Sampan.Placement.Commands;
using Sampan.Placement.State;
using Sampan.Placement.Steps;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>Purpose: from each state, a store finds the one action that brings a region closer to its goal.</summary>
public sealed class StepTests
{
    private static readonly Goal _members = Goal.OfMembers([1, 2, 4], []);

    private readonly TestPlacement _placement = new TestPlacement().Stores("", "", "", "", "", "", "");

    [Theory]
    [InlineData("1 2 4", "", 1UL, "Reached")]
    [InlineData("1 2 3", "", 1UL, "ChangeMembers Remove 3, AddVoter 4")]
    [InlineData("1 2 3", "4", 1UL, "ChangeMembers Remove 3, AddVoter 4")]
    [InlineData("1 2 4", "3", 1UL, "ChangeMembers Remove 3")]
    [InlineData("1", "", 1UL, "ChangeMembers AddVoter 2, AddVoter 4")]
    [InlineData("1 2 3", "", 3UL, "TransferLeadership 0")]
    [InlineData("1 2 5", "", 5UL, "TransferLeadership 0")]
    [InlineData("1 3 5", "", 5UL, "TransferLeadership 1")]
    [InlineData("5 6 7", "", 5UL, "ChangeMembers Remove 6, Remove 7, AddVoter 1, AddVoter 2, AddVoter 4")]
    [InlineData("1 2 4 5", "", 5UL, "TransferLeadership 0")]
    [InlineData("5", "", 5UL, "ChangeMembers AddVoter 1, AddVoter 2, AddVoter 4")]
    public void Members_change_all_at_once(string voters, string learners, ulong leader, string step)
    {
        var region = Region(1, leader, Configuration.Of(Members(voters), Members(learners)), "..");

        Assert.Equal(step, Next(region, _members));
    }

    /// <summary>A region can get keys after it got its goal (I-90).</summary>
    [Theory]
    [InlineData(null, "ChangeMembers Remove 3")]
    [InlineData("..", "Impossible: region 1 would have only 2 voters")]
    public void Only_an_empty_region_gets_fewer_voters_than_its_rule_wants(string? keys, string step) =>
        Assert.Equal(step, Next(Region(1, 1, Three, keys), Goal.OfMembers([1, 2], [])));

    [Theory]
    [InlineData("c..d", "ChangeMembers Remove 2, Remove 3")]
    [InlineData("c..e", "Impossible: region 1 would have only 1 voters")]
    [InlineData("b..d", "Impossible: region 1 would have only 1 voters")]
    public void Region_keeps_the_voters_that_any_of_its_keys_need(string keys, string step)
    {
        _placement.Apply(new SetRule(TestPlacement.Rule("c", voters: 1)));
        Assert.Equal(step, Next(Region(1, 1, Three, keys), Goal.OfMembers([1], [])));
    }

    /// <summary>A store can stop after the decision, or too shortly before it to count as silent (I-90).</summary>
    [Theory]
    [InlineData("1 2 3", "", "1 2", "2", "Impossible: region 1 would have no majority without b")]
    [InlineData("1 2 3 4 5", "", "1 2 3", "2 3", "Impossible: region 1 would have no majority without b c")]
    [InlineData("1", "2", "1 2", "2", "Impossible: region 1 would have no majority without b")]
    [InlineData("1 2 3", "", "1 2", "3", "ChangeMembers Remove 3")]
    [InlineData("1 2 3", "", "1 2 4", "2 4", "ChangeMembers Remove 3, AddVoter 4")]
    [InlineData("1 2 3", "", "2 4 5", "2", "ChangeMembers Remove 3, AddVoter 4, AddVoter 5")]
    [InlineData("1 2 3 4", "", "2 3 5", "2", "TransferLeadership 3")]
    public void Members_change_only_if_a_majority_of_the_new_voters_can_answer(
        string voters, string learners, string wanted, string disconnected, string step)
    {
        var region = new PresentRegion
        {
            Region = 1,
            Store = 1,
            Members = Configuration.Of(Members(voters), Members(learners)),
            Range = null,
            Bytes = 0,
            IsConnected = store => !Stores(disconnected).Contains(store),
        };

        Assert.Equal(step, Next(region, Goal.OfMembers(Stores(wanted), [])));
    }

    [Fact]
    public void Store_that_lost_its_data_gets_a_new_member()
    {
        var lost = new Member(new ReplicaId(14), new StoreId(4), new Incarnation(7, 7), Member.DefaultPriority);
        var configuration = Configuration.Of([.. Members("1 2"), lost], []);

        var stores = MemberStores.Of(configuration, _placement.State);

        Assert.Equal([1UL, 2], stores.Voters);
        Assert.Equal([4UL], stores.Lost);
        Assert.Equal("ChangeMembers Remove 4, AddVoter 4", Next(Region(1, 1, configuration, ".."), _members));
    }

    [Theory]
    [InlineData(1UL, 2UL, "TransferLeadership 2")]
    [InlineData(2UL, 2UL, "Reached")]
    [InlineData(1UL, 4UL, "Impossible: d has no voter of region 1")]
    public void Leader_changes(ulong leader, ulong wanted, string step) =>
        Assert.Equal(step, Next(Region(1, leader, Three, ".."), Goal.OfLeader(wanted)));

    [Theory]
    [InlineData("..", null, 80, "MoveChunk 2 at the end from m")]
    [InlineData("..x", "x..", 80, "MoveChunk 2 at the end from m")]
    [InlineData("..m", "m..", 80, "Reached")]
    [InlineData("..x", "y..", 80, "Impossible: region 2 has other keys: y .. (last)")]
    public void Split_moves_chunks_until_the_key(string keys, string? moved, long mebibytes, string step) =>
        Assert.Equal(
            step,
            Next(Region(1, 1, Three, keys, mebibytes), Goal.OfSplit(2, "m"u8.ToArray()), Region(2, 1, Three, moved)));

    [Theory]
    [InlineData("..", null, 80, 0, false, "MoveChunk 2 at the end")]
    [InlineData("..x", "x..", 80, 79, false, "MoveChunk 2 at the end")]
    [InlineData("..x", "x..", 80, 80, false, "Reached")]
    [InlineData("..x", "x..", 80, 1, true, "Reached")]
    public void Split_moves_half_of_the_bytes_or_a_chunk(
        string keys, string? moved, long mebibytes, long movedMebibytes, bool isOneChunk, string step) =>
        Assert.Equal(
            step,
            Next(
                Region(1, 1, Three, keys, mebibytes),
                isOneChunk ? Goal.OfSplitAtEnd(2) : Goal.OfSplit(2),
                Region(2, 1, Three, moved, movedMebibytes)));

    [Theory]
    [InlineData("n", 64, "MoveChunk 2 at the end from m")]
    [InlineData("n", 200, "MoveChunk 2 at the end from m")]
    [InlineData("m", 64, "Reached")]
    [InlineData("l", 64, "Reached")]
    public void Split_ends_at_the_middle_whatever_the_sizes_seem_to_be(
        string boundary, long movedMebibytes, string step)
    {
        var region = new PresentRegion
        {
            Region = 1,
            Store = 1,
            Members = Three,
            Range = TestPlacement.Keys($"..{boundary}")?.Range,
            Bytes = 120 << 20,
            MiddleKey = "m"u8.ToArray(),
        };
        Assert.Equal(step, Next(region, Goal.OfSplit(2), Region(2, 1, Three, $"{boundary}..", movedMebibytes)));
    }

    /// <summary>With a first key, the search for a chunk would move all keys of the region.</summary>
    [Fact]
    public void Split_does_not_aim_at_a_middle_within_keys_that_stay_together()
    {
        _placement.Apply(new SetRule(TestPlacement.Rule(string.Empty, keepTogether: 2)));
        var region = new PresentRegion
        {
            Region = 1,
            Store = 1,
            Members = Three,
            Range = TestPlacement.Keys("..")?.Range,
            Bytes = 130 << 20,
            MiddleKey = "t/big/m"u8.ToArray(),
        };
        Assert.Equal("MoveChunk 2 at the end", Next(region, Goal.OfSplit(2), Region(2, 1, Three, null, 0)));
    }

    [Theory]
    [InlineData("a/1/m", "MoveChunk 2 at the end")]
    [InlineData("a/1/", "Reached")]
    public void Split_does_not_end_within_keys_that_stay_together(string boundary, string step)
    {
        _placement.Apply(new SetRule(TestPlacement.Rule(string.Empty, keepTogether: 2)));
        var next = Next(
            Region(1, 1, Three, $"..{boundary}", 80), Goal.OfSplit(2), Region(2, 1, Three, $"{boundary}..", 80));
        Assert.StartsWith(step, next, StringComparison.Ordinal);
    }

    [Fact]
    public void Split_waits_until_the_new_region_has_the_same_members()
    {
        _placement.Region(TestPlacement.Region(1, "..", [1, 2, 3]));
        var decision = _placement.Apply(Decide.For(
            _placement.State.Regions[1].Report ?? throw new InvalidOperationException(), Goal.OfSplit(0), "a test"));
        var region = Region(1, 1, Three, "..");
        var alone = Configuration.Of(Members("1"), []);
        const string Waiting = "Wait: region 2 does not have the members of region 1 yet";

        Assert.Equal(Waiting, Next(region, Goal.OfSplit(2)));
        Assert.Equal(Waiting, Next(region, Goal.OfSplit(2), Region(2, 1, alone, null)));

        _placement.Apply(new EndGoal(2, decision + 1, "c has no space"));
        Assert.Equal(
            "Impossible: region 2 did not get the members of region 1: c has no space",
            Next(region, Goal.OfSplit(2), Region(2, 1, alone, null)));
    }

    [Fact]
    public void Split_is_impossible_after_the_leader_moved_to_another_store()
    {
        _placement.Region(TestPlacement.Region(2, null, [1, 2, 3]));

        Assert.Equal("Impossible: d has no replica of region 2", Next(Region(1, 4, Three, ".."), Goal.OfSplit(2)));
    }

    [Theory]
    [InlineData("..m", "m..", "MoveChunk 2 at the end, all")]
    [InlineData("m..", "..m", "MoveChunk 2 at the start, all")]
    [InlineData(null, "..", "Reached")]
    [InlineData("..m", "n..", "Impossible: region 2 has no keys next to those of region 1")]
    public void Merge_moves_all_chunks(string? keys, string others, string step) =>
        Assert.Equal(step, Next(Region(1, 1, Three, keys), Goal.OfMerge(2), Region(2, 1, Three, others)));

    [Fact]
    public void Merge_waits_for_a_replica_of_its_target_that_lacks_the_reported_keys()
    {
        _placement.Region(TestPlacement.Region(2, "m..", [1, 2, 3]));

        Assert.Equal(
            "Wait: the replica of region 2 is catching up",
            Next(Region(1, 1, Three, "..m"), Goal.OfMerge(2), Region(2, 1, Three, null)));
    }

    [Fact]
    public void Merge_moves_the_region_to_the_stores_of_its_target_first()
    {
        _placement.Region(TestPlacement.Region(2, "m..", [1, 2, 4]));

        Assert.Equal("ChangeMembers Remove 3, AddVoter 4", Next(Region(1, 1, Three, "..m"), Goal.OfMerge(2)));
    }

    [Theory]
    [InlineData(1UL, "Impossible: decision 2 merges region 2 into this region")]
    [InlineData(3UL, "ChangeMembers Remove 3, AddVoter 4")]
    public void Of_two_merges_into_each_other_the_later_one_continues(ulong decision, string step)
    {
        _placement.Region(TestPlacement.Region(2, "m..", [1, 2, 4]));
        _placement.State.Regions[2].Goal = Goal.OfMerge(1).AsDecision(2, target: 1);

        Assert.Equal(step, Next(Region(1, 1, Three, "..m"), Goal.OfMerge(2).AsDecision(decision, target: 2)));
    }

    [Fact]
    public void Open_move_is_finished_before_the_next_chunk()
    {
        var region = new PresentRegion
        {
            Region = 1,
            Store = 1,
            Members = Three,
            Range = KeyRange.All,
            Bytes = 0,
            HasOpenMove = true,
        };

        Assert.Equal("FinishMove", Next(region, Goal.OfSplit(2), Region(2, 1, Three, null)));
        Assert.Equal("TransferLeadership 2", Next(region, Goal.OfLeader(2)));
    }

    [Theory]
    [InlineData(true, "Wait")]
    [InlineData(false, "Reached")]
    public void Members_are_reached_when_they_are_committed(bool isUncommitted, string step)
    {
        var region = new PresentRegion
        {
            Region = 1,
            Store = 1,
            Members = Three,
            Range = null,
            Bytes = 0,
            HasUncommittedMembers = isUncommitted,
        };

        Assert.StartsWith(step, Next(region, Goal.OfMembers([1, 2, 3], [])), StringComparison.Ordinal);
    }

    private static Configuration Three => Configuration.Of(Members("1 2 3"), []);

    private static IEnumerable<ulong> Stores(string stores) =>
        stores.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(ulong.Parse);

    private static Member[] Members(string stores) =>
        [.. Stores(stores).Select(store => new Member(new ReplicaId(store), new StoreId(store)))];

    private static PresentRegion Region(
        ulong region, ulong store, Configuration members, string? keys, long mebibytes = 0) => new()
        {
            Region = region,
            Store = store,
            Members = members,
            Range = TestPlacement.Keys(keys)?.Range,
            Bytes = mebibytes << 20,
        };

    private string Next(PresentRegion region, Goal goal, PresentRegion? target = null)
    {
        if (target is not null && !_placement.State.Regions.ContainsKey(target.Region))
        {
            _placement.Region(TestPlacement.Region(target.Region, null, [1, 2, 3]));
        }

        var step = GoalSteps.FindNext(_placement.State, region, goal, target);
        return step.Kind switch
        {
            StepKind.ChangeMembers => $"{step.Kind} " + string.Join(
                ", ", (step.Change?.Steps ?? []).Select(change => $"{change.Kind} {change.Member.Store}")),
            StepKind.TransferLeadership => $"{step.Kind} {step.NextLeader}",
            StepKind.MoveChunk => $"{step.Kind} {step.Target} at the {(step.IsAtEnd ? "end" : "start")}"
                + (step.FirstKey is { } key ? $" from {Encoding.UTF8.GetString(key)}" : string.Empty)
                + (step.MayEmptyRegion ? ", all" : string.Empty),
            _ when step.Reason.Length > 0 => $"{step.Kind}: {step.Reason}",
            _ => step.Kind.ToString(),
        };
    }
}
