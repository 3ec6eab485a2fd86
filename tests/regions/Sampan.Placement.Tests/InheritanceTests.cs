using System.Text.Json;
using Sampan.Placement.Commands;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>Purpose: a rule inherits what it does not state, and rules of earlier releases keep their effect.</summary>
public sealed class InheritanceTests
{
    private const string FormatThree = """
        {"Format":3,"Stores":{},"Regions":{},"Rules":[{"Prefix":"YQ==","Voters":3,"Learners":0,"VoterZones":[],
        "LearnerZone":"","LeaderZone":"","KeepTogether":2,"Inherited":31}],"Decisions":[],"LastDecision":0,
        "LastRegion":1,"RoutingVersion":0,"Rescue":0,"RecoveryGeneration":0,"LostRegions":[],"Warnings":[]}
        """;

    private static readonly KeyRule _all =
        new("") { Voters = 5, VoterZones = ["eu"], LeaderZone = "eu", Learners = 1, LearnerZone = "us" };

    private readonly TestPlacement _placement = new TestPlacement().Stores("eu", "us");

    [Fact]
    public void A_rule_follows_each_change_of_the_rules_that_enclose_it()
    {
        Assert.Equal("3||0|||0", Set(new("a/b/")));
        Assert.Equal("3||0|||2", Set(new("a/") { KeepTogether = 2 }));
        Assert.Equal("5|eu|1|us|eu|2", Set(_all));
        Assert.Equal("7|eu|1|us|eu|2", Set(_all with { Voters = 7 }));
        _placement.Apply(new RemoveRule { Prefix = "a/"u8.ToArray() });
        Assert.Equal("7|eu|1|us|eu|0", DescribeLast());
    }

    [Fact]
    public void Stated_values_prevail_even_if_they_are_the_defaults()
    {
        Set(_all);
        Assert.Equal("3||0||eu|0", Set(new("a") { Voters = 3, VoterZones = [], Learners = 0 }));
        Assert.Equal("5|us|1|us||0", Set(new("a") { VoterZones = ["us"] }));
        Assert.Equal("5|eu,us|1|us|us|0", Set(new("a") { LeaderZone = "us" }));
    }

    [Fact]
    public void The_command_of_earlier_releases_never_inherits()
    {
        _placement.Apply(new SetRule(new KeyRule("a") { KeepTogether = 2 }.ToStored("rule")));
        Assert.Equal(("3||0|||2", 1), (Set(_all), _placement.State.Format));
        Assert.DoesNotContain("Inherited", Json(_placement.State), StringComparison.Ordinal);
    }

    [Fact]
    public void Inheritance_has_format_3_and_with_the_queue_4()
    {
        var placement = new TestPlacement();
        placement.Apply(new SetInheritingRule(new KeyRule("a") { KeepTogether = 2 }.ToStored("rule")));
        var read = JsonSerializer.Deserialize(FormatThree, PlacementJson.Default.PlacementState);
        Assert.NotNull(read);
        Assert.All([placement.State, read], state => Assert.Equal(FormatThree.ReplaceLineEndings(""), Json(state)));
        Assert.True(placement.Apply(new DemandQueue()));
        Assert.True(placement.State is { Format: 4, HasQueue: true, HasInheritance: true });
    }

    private static string Json(PlacementState state) =>
        JsonSerializer.Serialize(state, PlacementJson.Default.PlacementState);

    private string Set(KeyRule rule)
    {
        var stored = rule.ToStored(nameof(rule));
        _placement.Apply<bool>(stored.Prefix is [] ? new SetRule(stored) : new SetInheritingRule(stored));
        return DescribeLast();
    }

    private string DescribeLast()
    {
        var rule = _placement.State.Rules[^1];
        return $"{rule.Voters}|{string.Join(',', rule.VoterZones)}|{rule.Learners}|{rule.LearnerZone}|"
            + $"{rule.LeaderZone}|{rule.KeepTogether}";
    }
}
