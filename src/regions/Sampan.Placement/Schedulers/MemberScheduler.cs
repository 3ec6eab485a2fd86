using System.ComponentModel;
using Sampan.Placement.Commands;
using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>
/// Repairs: replaces members on stores that were removed, drain or have been silent for long, and follows the rules
/// about the number and the zones of members and leaders.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MemberScheduler
{
    /// <summary>Finds the most urgent decision; null if there is none.</summary>
    public static Decide? FindNext(ClusterOverview overview)
    {
        foreach (var region in FindOpen(overview))
        {
            if (new MemberPlan(overview, region).Find() is { } plan)
            {
                return Decide.For(region, plan.Goal, plan.Reason);
            }

            if (FindLeader(overview, region) is { } decision)
            {
                return decision;
            }
        }

        return null;
    }

    /// <summary>Lists the regions that need a member for which no store fits, the most urgent one first.</summary>
    internal static IEnumerable<(ulong Region, string Obstacle)> FindObstacles(ClusterOverview overview)
    {
        foreach (var region in FindOpen(overview))
        {
            var plan = new MemberPlan(overview, region);
            if (plan.Find() is null && plan.Obstacle is { } obstacle)
            {
                yield return (region.Region, obstacle);
            }
        }
    }

    // The distance from a lost majority comes first: a region with two of three copies left is repaired before one
    // that has three, however many its rule wants.
    private static IEnumerable<ReportedRegion> FindOpen(ClusterOverview overview) => overview.FreeRegions
        .Select(region => (region.Report, Urgency: UrgencyOf(overview, region.Report)))
        .Where(region => region.Urgency > 0)
        .OrderBy(region => overview.CountSpareVoters(region.Report))
        .ThenByDescending(region => region.Urgency)
        .Select(region => region.Report);

    private static int UrgencyOf(ClusterOverview overview, ReportedRegion region)
    {
        var rule = overview.Rules.Find(region);
        var urgency = 0;
        foreach (var voter in region.Voters)
        {
            urgency += overview.Find(voter) is not { } store ? 100
                : overview.IsSilent(store) ? (store.Silence >= overview.Options.ReplaceAfter ? 100 : 0)
                : !store.Store.IsAvailable || !rule.AllowsVoterIn(store.Store.Report.Zone) ? 10
                : 0;
        }

        foreach (var learner in region.Learners)
        {
            urgency += MemberPlan.FindProblem(overview, rule, learner, isVoter: false) is null ? 0 : 10;
        }

        urgency += 100 * Math.Max(0, MemberPlan.CountWantedVoters(rule, region) - region.Voters.Length);
        if (!region.HasContents)
        {
            return urgency;
        }

        urgency += region.Voters.Length > rule.Voters || region.Learners.Length != rule.Learners ? 10 : 0;
        urgency += overview.CanSpread(region) ? 1 : 0;
        return urgency + (overview.AllowsLeaderOn(rule, region.Leader) ? 0 : 1);
    }

    private static Decide? FindLeader(ClusterOverview overview, ReportedRegion region)
    {
        var rule = overview.Rules.Find(region);
        var isDraining = overview.Find(region.Leader)?.Store.IsAvailable != true;
        var isAllowed = overview.AllowsLeaderOn(rule, region.Leader);
        if (!isDraining && isAllowed)
        {
            return null;
        }

        var next = region.Voters.Select(overview.Find).OfType<StoreLoad>()
            .Where(store => overview.IsAvailable(store) && store.Id != region.Leader)
            .Where(store => !overview.IsQueue || overview.HasKafkaAddress(store.Id))
            .OrderByDescending(store => overview.AllowsLeaderOn(rule, store.Id))
            .ThenBy(store => store.Requests)
            .ThenBy(store => store.Led)
            .FirstOrDefault();
        if (next is null || !(isDraining || overview.AllowsLeaderOn(rule, next.Id)))
        {
            return null;
        }

        var name = overview.State.NameOf(region.Leader);
        var reason = isDraining ? $"{name} leads it and is draining"
            : overview.IsQueue && !overview.HasKafkaAddress(region.Leader) ? $"{name} has no listen-kafka-address"
            : $"its leader shall be in the zone {rule.LeaderZone}";
        return Decide.For(region, Goal.OfLeader(next.Id), reason);
    }
}
