using Sampan.Placement.Commands;
using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>
/// Repairs: replaces members on stores that were removed, drain or have been silent for long, and follows the rules
/// about the number and the zones of members and leaders.
/// </summary>
internal static class MemberScheduler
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

    /// <summary>
    /// Lists the voters on learners of the cluster that no store can replace, because all voting stores have one.
    /// A stored region can have them. A goal cannot demote them, because it must leave enough voters for the rule.
    /// </summary>
    internal static IEnumerable<(ulong Region, ulong Store)> FindVotingLearners(ClusterOverview overview) =>
        from learner in overview.Stores
        where learner.Store.IsLearner && !overview.Joining.Contains(learner.Id)
        from region in overview.FreeRegions.Select(free => free.Report)
        where region.Voters.Contains(learner.Id) && region.Leader != learner.Id
            && region.Voters.All(voter => overview.Find(voter) is not null)
            && overview.Stores.All(
                store => store.Store.IsLearner || (region.Voters.Contains(store.Id) && overview.IsAnswering(store)))
        select (region.Region, learner.Id);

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
                : store.Store.IsLearner ? 100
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

        urgency += region.Voters.Length > rule.Voters || overview.FindLearnerWithout(region, rule) is not null
            || region.Learners.Length != overview.CountWantedLearners(rule, region.Learners) ? 10 : 0;
        urgency += overview.CanSpread(region) ? 1 : 0;
        return urgency + (overview.AllowsLeaderOn(rule, region.Leader) ? 0 : 1);
    }

    private static Decide? FindLeader(ClusterOverview overview, ReportedRegion region)
    {
        var rule = overview.Rules.Find(region);
        var isDraining = overview.Find(region.Leader)?.Store.IsAvailable != true;
        var isLearner = overview.Find(region.Leader)?.Store.IsLearner == true;
        var isAllowed = overview.AllowsLeaderOn(rule, region.Leader);
        if (!isDraining && !isLearner && isAllowed)
        {
            return null;
        }

        var next = region.Voters.Select(overview.Find).OfType<PlannedLoad>()
            .Where(store => overview.IsAvailable(store) && store.Id != region.Leader)
            .Where(store => !overview.IsQueue || overview.HasKafkaAddress(store.Id))
            .OrderByDescending(store => overview.AllowsLeaderOn(rule, store.Id))
            .ThenBy(store => store.Requests)
            .ThenBy(store => store.Led)
            .FirstOrDefault();
        if (next is null || !(isDraining || isLearner || overview.AllowsLeaderOn(rule, next.Id)))
        {
            return null;
        }

        var name = overview.State.NameOf(region.Leader);
        var reason = isDraining ? $"{name} leads it and is draining"
            : isLearner ? $"{name} is a learner of the cluster"
            : overview.IsQueue && !overview.HasKafkaAddress(region.Leader) ? $"{name} has no listen-kafka-address"
            : $"its leader shall be in the zone {rule.LeaderZone}";
        return Decide.For(region, Goal.OfLeader(next.Id), reason);
    }
}
