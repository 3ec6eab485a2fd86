using Sampan.Base;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.State;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>Purpose: all stores have the same state of the placement group, also after crashes and snapshots.</summary>
public sealed class DeterminismTests
{
    private static readonly ulong[][] _members = [[1, 2, 3], [1, 2, 4], [2, 1, 3], [3]];

    [Fact]
    [Trait("Level", "Slow")]
    public void All_stores_reach_the_same_state() =>
        StateSimulation.Run(PlacementCommands.CreateSet(), DrawCommand, DrawQuery, seeds: 3);

    private static IStateCommand<PlacementState> DrawCommand(Prng prng) => prng.NextBelow(12) switch
    {
        11 => new SetInheritingRule(new KeyRule("a/b/") { Voters = 5 }.ToStored("rule")),
        10 => prng.Chance(1, 2)
            ? new DemandQueue()
            : new AddQueueRegions(prng.NextBelow(3UL), [new(1, Goal.OfMembers(_members[0], []))], "a test wants it"),
        0 or 1 or 2 => new Report
        {
            Store = TestPlacement.Store((ulong)prng.NextBetween(1, 4), prng.Chance(1, 2) ? "x" : "y"),
            Regions = [DrawRegion(prng)],
        },
        3 or 4 or 5 => Decide.For(DrawRegion(prng), DrawGoal(prng), "a test wants it"),
        6 => new EndGoal((ulong)prng.NextBetween(1, 4), prng.NextBelow(9UL), prng.Chance(1, 2) ? "it failed" : null),
        7 => prng.Chance(1, 2)
            ? new DrainStore((ulong)prng.NextBetween(1, 4), prng.Chance(1, 2))
            : new RemoveStore((ulong)prng.NextBetween(1, 9)),
        8 => prng.Chance(1, 2)
            ? new SetRule(TestPlacement.Rule(prng.Chance(1, 2) ? "a/" : "a/b/", keepTogether: prng.NextBelow(3)))
            : new RemoveRule { Prefix = "a/"u8.ToArray() },
        _ => new PauseDecisions(prng.Chance(1, 2) ? null : DateTimeOffset.MaxValue),
    };

    private static ReportedRegion DrawRegion(Prng prng)
    {
        var region = (ulong)prng.NextBetween(1, 4);
        var keys = region == 4 ? null : region == 3 ? "m.." : region == 2 ? "c..m" : "..c";
        return TestPlacement.Region(region, keys, _members[prng.NextBelow(_members.Length)]);
    }

    private static Goal DrawGoal(Prng prng) => prng.NextBelow(5) switch
    {
        0 => Goal.OfMembers(_members[prng.NextBelow(_members.Length)], []),
        1 => Goal.OfLeader((ulong)prng.NextBetween(1, 4)),
        2 => Goal.OfSplit(prng.Chance(1, 2) ? 0UL : 4, prng.Chance(1, 2) ? null : "d"u8.ToArray()),
        3 => Goal.OfSplitAtEnd(0),
        _ => Goal.OfMerge((ulong)prng.NextBetween(1, 4)),
    };

    private static IStateQuery<PlacementState> DrawQuery(Prng prng) => prng.NextBelow(5) switch
    {
        0 => new ReadRoutes(prng.NextBelow(5UL)),
        1 => new ListStores(),
        2 => new ListRegions(prng.NextBelow(3UL)),
        3 => new ListDecisions(prng.NextBelow(3UL)),
        _ => new ListRules(),
    };
}
