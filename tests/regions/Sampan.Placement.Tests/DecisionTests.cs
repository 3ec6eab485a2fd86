using System.Globalization;
using Sampan.Base;
using Sampan.Placement.Commands;
using Sampan.Placement.Rules;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>
/// Purpose: in any situation, decisions are accepted, harm no region (I-90), and end when all goals are reached.
/// </summary>
public sealed class DecisionTests
{
    private const int DecisionsMax = 200;

    private static readonly string[] _zones = [string.Empty, "x", "y", "z"];

    [Fact]
    public void Decisions_of_random_situations_are_safe()
    {
        for (var seed = 1UL; seed <= 500; seed++)
        {
            var prng = new Prng(seed);
            var silence = new Dictionary<ulong, TimeSpan>();
            var placement = Draw(prng, silence);
            var idle = placement.State.Stores.Keys.ToDictionary(store => store, _ => new StoreUsage(0, 1));
            var usage = seed % 2 == 0
                ? TestPlacement.ShortageAt(placement.Time)
                : ClusterUsage.Unknown.After(idle, placement.State, placement.Time);
            var decisions = 0;
            while (Find(placement, silence, usage) is { } decision)
            {
                Check(placement.State, silence, decision, seed);
                placement.Apply(decision);
                Reach(placement, placement.State.Regions[decision.Region]);
                Assert.True(++decisions < DecisionsMax, $"seed {seed} does not come to rest: {decision.Reason}");
            }
        }
    }

    private static Decide? Find(TestPlacement placement, Dictionary<ulong, TimeSpan> silence, ClusterUsage usage) =>
        PlacementScheduler.FindNext(
            new ClusterOverview(placement.State, silence, placement.Time, new PlacementOptions()) { Usage = usage });

    private static void Check(
        PlacementState state, Dictionary<ulong, TimeSpan> silence, Decide decision, ulong seed)
    {
        if (decision.Goal.Voters is not { } voters)
        {
            return;
        }

        var options = new PlacementOptions();
        var message = $"seed {seed}, region {decision.Region}: {decision.Reason}";
        var wanted = state.Regions[decision.Region].Report is { Keys: not null } region
            ? new RuleTable(state.Rules).Find(region).Voters
            : decision.Voters.Length;
        Assert.True(voters.Count(IsAlive) >= Math.Min(wanted, decision.Voters.Count(IsAlive)), message);
        Assert.All(voters.Except(decision.Voters), store => Assert.True(
            IsAlive(store) && !state.Stores[store].IsDraining, message));
        var isReplaced = voters.Length >= decision.Voters.Length;
        Assert.All(decision.Voters.Except(voters).Where(store => isReplaced && !IsAlive(store)), store => Assert.True(
            state.Stores[store].IsRemoved || state.Stores[store].IsDraining
                || silence[store] >= options.ReplaceAfter,
            message));

        bool IsAlive(ulong store) =>
            !state.Stores[store].IsRemoved && silence.GetValueOrDefault(store) < options.SilentAfter;
    }

    private static TestPlacement Draw(Prng prng, Dictionary<ulong, TimeSpan> silence)
    {
        var stores = prng.NextBetween(1, 7);
        var placement = new TestPlacement()
            .Stores([.. Enumerable.Range(0, stores).Select(_ => _zones[prng.NextBelow(_zones.Length)])]);
        var regions = prng.NextBetween(1, 8);
        for (var region = 1; region <= regions; region++)
        {
            placement.Region(DrawRegion(prng, region, regions, stores));
        }

        for (var store = 1UL; store <= (ulong)stores; store++)
        {
            switch (prng.NextBelow(12))
            {
                case 0:
                    silence[store] = TimeSpan.FromMinutes(prng.NextBetween(0, 60));
                    break;
                case 1:
                    placement.Apply(new DrainStore(store, IsDraining: true));
                    break;
                case 2:
                    placement.Apply(new RemoveStore(store));
                    break;
            }
        }

        if (prng.Chance(1, 3))
        {
            placement.Apply(new SetRule(TestPlacement.Rule(
                prng.Chance(1, 2) ? string.Empty : "3", voters: (prng.NextBelow(3) * 2) + 1, prng.NextBelow(2))));
        }

        return placement;
    }

    private static ReportedRegion DrawRegion(Prng prng, int region, int regions, int stores)
    {
        var all = Enumerable.Range(1, stores).Select(store => (ulong)store).OrderBy(_ => prng.Next()).ToArray();
        var voters = all[..Math.Min(stores, prng.Chance(1, 5) ? 1 : 3)];
        var next = region == regions ? string.Empty : (region + 1).ToString(CultureInfo.InvariantCulture);
        return TestPlacement.Region(
            (ulong)region,
            prng.Chance(1, 6) ? null : $"{region}..{next}",
            voters,
            prng.NextBetween(0, 200),
            prng.NextBelow(5000));
    }

    // All goals are reached at once: the region, and the target of a split, report what they have become.
    private static void Reach(TestPlacement placement, KnownRegion region)
    {
        if (region is not { Report: { } report, Goal: { } goal })
        {
            return;
        }

        var voters = goal.Voters ?? report.Voters;
        var leader = goal.Kind == GoalKind.Leader
            ? goal.Leader
            : voters.OrderBy(store => store != report.Leader).First(store => !placement.State.Stores[store].IsRemoved);
        var keys = report.Keys;
        if (goal.Target > 0 && keys is not null)
        {
            var target = placement.State.Regions[goal.Target];
            var other = target.Report?.Keys;
            var middle = goal.Key ?? [.. keys.Start, (byte)'5'];
            var moved = goal.Kind == GoalKind.Split ? new KeyBounds { Start = middle, End = keys.End }
                : other is null || keys.IsFollowedBy(other) ? new KeyBounds { Start = keys.Start, End = other?.End }
                : new KeyBounds { Start = other.Start, End = keys.End };
            keys = goal.Kind == GoalKind.Split ? new KeyBounds { Start = keys.Start, End = middle } : null;
            var bytes = goal.Kind == GoalKind.Split ? report.Bytes / 2 : report.Bytes + (target.Report?.Bytes ?? 0);
            var members = goal.Kind == GoalKind.Split ? report : target.Report ?? report;
            Report(placement, goal.Target, moved, members, bytes);
            if (target.Goal is { } preparation)
            {
                placement.Apply(new EndGoal(goal.Target, preparation.Decision));
            }
        }

        var rest = keys is null ? 0 : goal.Kind == GoalKind.Split ? report.Bytes / 2 : report.Bytes;
        placement.Region(new ReportedRegion
        {
            Region = region.Region,
            Term = report.Term,
            Version = report.Version + 1,
            Keys = keys,
            Leader = leader,
            Voters = voters,
            Learners = goal.Learners ?? report.Learners,
            Bytes = rest,
            RequestsPerSecond = keys is null ? 0 : report.RequestsPerSecond,
        });
        placement.Apply(new EndGoal(region.Region, goal.Decision));
    }

    private static void Report(
        TestPlacement placement, ulong region, KeyBounds keys, ReportedRegion members, long bytes) =>
        placement.Region(new ReportedRegion
        {
            Region = region,
            Term = 1,
            Version = (placement.State.Regions[region].Report?.Version ?? 0) + 1,
            Keys = keys,
            Leader = members.Leader,
            Voters = members.Voters,
            Learners = members.Learners,
            Bytes = bytes,
        });
}
