using System.Text;
using Sampan.Placement.Commands;
using Sampan.Placement.Rules;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>Purpose: each key has one rule, keys stay together as requested, and bad rules say what is wrong.</summary>
public sealed class RuleTests
{
    [Theory]
    [InlineData("account/1/a", "account/1/z/9", true)]
    [InlineData("account/1/", "account/1/z", true)]
    [InlineData("account/1", "account/1/z", false)]
    [InlineData("account/1/a", "account/2/a", false)]
    [InlineData("account/1/a", "user/1/a", false)]
    [InlineData("user/1/a", "user/1/z", false)]
    [InlineData("user/1/a", "user/1/a", true)]
    public void Clients_learn_which_keys_stay_together(string first, string last, bool areKept)
    {
        var placement = new TestPlacement();
        placement.Apply(new SetRule(TestPlacement.Rule("account/", keepTogether: 2)));
        var query = new Earlier.AreKeptTogether
        {
            First = Encoding.UTF8.GetBytes(first),
            Last = Encoding.UTF8.GetBytes(last),
        };

        Assert.Equal(areKept, query.Read(placement.State));
    }

    [Theory]
    [InlineData("a", 3)]
    [InlineData("order", 3)]
    [InlineData("order/", 5)]
    [InlineData("order/1", 5)]
    [InlineData("order/new/", 7)]
    [InlineData("order/new/9", 7)]
    [InlineData("order/old", 5)]
    [InlineData("order0", 3)]
    public void Longest_prefix_decides(string key, int voters)
    {
        var rules = new RuleTable(
            [TestPlacement.Rule("order/", voters: 5), TestPlacement.Rule("order/new/", voters: 7)]);

        Assert.Equal(voters, rules.Find(Encoding.UTF8.GetBytes(key)).Voters);
    }

    [Theory]
    [InlineData("..", "order/")]
    [InlineData("order/..", "order0")]
    [InlineData("order/..order0", null)]
    [InlineData("order/5..z", "order0")]
    [InlineData("p..", null)]
    public void Regions_end_where_a_rule_begins(string keys, string? boundary)
    {
        var rules = new RuleTable([TestPlacement.Rule("order/", voters: 5)]);

        var found = rules.FindBoundary(TestPlacement.Keys(keys) ?? throw new InvalidOperationException());

        Assert.Equal(boundary, found is null ? null : Encoding.UTF8.GetString(found));
    }

    [Theory]
    [InlineData("account/1/log", 2, "account/1/", "account/10")]
    [InlineData("account/1/", 2, "account/1/", "account/10")]
    [InlineData("account/1", 2, "account/1", "account/1\0")]
    [InlineData("account/1/log", 1, "account/", "account0")]
    [InlineData("account/1/log", 0, "account/1/log", "account/1/log\0")]
    [InlineData("", 2, "", "\0")]
    public void Keys_with_the_same_first_parts_are_a_group(string key, int parts, string start, string end)
    {
        var bytes = Encoding.UTF8.GetBytes(key);

        Assert.Equal(start, Encoding.UTF8.GetString(KeyGroups.StartOf(bytes, parts)));
        Assert.Equal(end, Encoding.UTF8.GetString(KeyGroups.EndOf(bytes, parts) ?? []));
    }

    [Theory]
    [InlineData("..", "a/1/x", "a/1/")]
    [InlineData("a/1/..", "a/1/x", "a/10")]
    [InlineData("a/1/..a/10", "a/1/x", null)]
    public void Region_is_divided_between_groups(string keys, string requested, string? division)
    {
        var found = KeyGroups.FindDivision(
            TestPlacement.Keys(keys) ?? throw new InvalidOperationException(), Encoding.UTF8.GetBytes(requested), 2);

        Assert.Equal(division, found is null ? null : Encoding.UTF8.GetString(found));
    }

    [Fact]
    public void Bad_rules_are_refused_with_what_is_allowed()
    {
        var placement = new TestPlacement().Stores("x", "y");
        placement.Apply(new SetRule(TestPlacement.Rule("a/", keepTogether: 2)));

        AssertRefused(
            new() { Prefix = [], Voters = 4 },
            "voters is 4; it must be 1, 3, 5 or 7, because an even number survives no more failures");
        AssertRefused(new() { Prefix = [], Learners = 9 }, "learners is 9; it must be 0 to 8");
        AssertRefused(new() { Prefix = [], KeepTogether = -1 }, "keep-together is -1; it must be 0 to 16");
        AssertRefused(
            new() { Prefix = [], LearnerZone = "x" }, "learner-zone is x, but learners is 0; it must be at least 1");
        AssertRefused(
            new() { Prefix = [], VoterZones = ["x"], LeaderZone = "y" },
            "leader-zone is y; it must be one of the voter-zones x");
        AssertRefused(
            new() { Prefix = [], LeaderZone = "w" }, "leader-zone has w, but no store is there; the zones are x, y");
        AssertRefused(
            new() { Prefix = "a/1/x"u8.ToArray() },
            "keep-together is 2 for a/, so a/1/x cannot have a rule of its own");
        Assert.Single(placement.State.Rules);

        void AssertRefused(PlacementRule rule, string message) =>
            Assert.Equal(message, Assert.Throws<CommandException>(() => placement.Apply(new SetRule(rule))).Message);
    }

    [Fact]
    public void Rules_are_replaced_and_removed_by_prefix()
    {
        var placement = new TestPlacement().Stores("x");
        Assert.True(placement.Apply(new SetRule(TestPlacement.Rule("b"))));
        Assert.True(placement.Apply(new SetRule(TestPlacement.Rule("a"))));
        Assert.False(placement.Apply(new SetRule(TestPlacement.Rule("b", voters: 5))));

        Assert.Equal([3, 5], placement.State.Rules.Select(rule => rule.Voters));
        Assert.True(placement.Apply(new RemoveRule { Prefix = "b"u8.ToArray() }));
        Assert.False(placement.Apply(new RemoveRule { Prefix = "b"u8.ToArray() }));
    }

    [Fact]
    public void Messages_show_any_key() =>
        Assert.Equal(@"order/\x00\xff\x5c\x20", KeyText.Of([.. "order/"u8, 0, 255, (byte)'\\', (byte)' ']));
}
