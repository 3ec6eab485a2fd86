using Sampan.Placement.Commands;
using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>
/// Moves replicas from disks that are almost full, then leaders, and then replicas from the store with the most data to
/// the one with the least. Leaders are spread only if <see cref="ClusterOverview.SpreadsLeaders"/>.
/// </summary>
/// <remarks>
/// It moves only if the stores differ by more than <see cref="PlacementOptions.ImbalancePercent"/> of the mean, and if
/// they differ less afterwards. So it comes to rest.
/// </remarks>
internal static class BalanceScheduler
{
    /// <summary>Finds the next decision; null if the stores are balanced.</summary>
    public static Decide? FindNext(ClusterOverview overview)
    {
        var stores = overview.Stores.Where(overview.IsAnswering).ToArray();
        return stores.Length < 2
            ? null
            : FindSpace(overview, stores) ?? FindLeader(overview, stores) ?? FindReplica(overview, stores);
    }

    private static Decide? FindLeader(ClusterOverview overview, PlannedLoad[] stores) => overview.SpreadsLeaders
        ? FindBusyLeader(overview, stores) ?? FindIdleLeader(overview, stores)
        : GatherScheduler.FindNext(overview, stores);

    // A disk that is almost full comes before the load.
    private static Decide? FindSpace(ClusterOverview overview, PlannedLoad[] stores)
    {
        var percent = overview.Options.FreePercent;
        foreach (var fullest in stores.Where(store => !store.KeepsFree(percent)))
        {
            foreach (var emptiest in stores.Where(store => store.KeepsFree(percent)).OrderBy(store => store.Fill))
            {
                var movable = overview.FreeRegions.Select(region => region.Report)
                    .Where(region => MayReplace(overview, region, fullest.Id, emptiest));
                if (movable.MaxBy(region => (region.Leader != fullest.Id, region.Bytes)) is { } best)
                {
                    var reason = $"less than {percent} % of the disk of {fullest.Store.Name} are free";
                    return Replace(overview, best, fullest.Id, emptiest, reason);
                }
            }
        }

        return null;
    }

    private static Decide? FindBusyLeader(ClusterOverview overview, PlannedLoad[] stores)
    {
        var mean = stores.Sum(store => store.Requests) / stores.Length;
        var least = Math.Max(1, mean * overview.Options.ImbalancePercent / 100);
        var byLoad = stores.OrderByDescending(store => store.Requests).ThenBy(store => store.Id).ToArray();

        // A store that gets replicas will take leaders afterwards. Until then, the load of the others varies much.
        var allowed = byLoad[^1].Changes > 0 ? Math.Max(least, mean) : least;
        foreach (var busiest in byLoad.Where(store => store.Requests > mean))
        {
            var led = overview.FreeRegions.Select(region => region.Report)
                .Where(region => region.HasContents && region.Leader == busiest.Id)
                .ToArray();
            foreach (var idlest in byLoad.Reverse().Where(store => busiest.Requests - store.Requests > allowed))
            {
                var gap = busiest.Requests - idlest.Requests;
                if (FindBest(led.Where(region => overview.MayLead(region, idlest)), gap, least) is { } best)
                {
                    return Decide.For(best, Goal.OfLeader(idlest.Id), ReasonOf(busiest, idlest));
                }
            }
        }

        return FindLoadedReplica(overview, byLoad, least);
    }

    // Idle leaders follow the numbers of leaders, not the load: many would move whenever one region gets requests.
    private static Decide? FindIdleLeader(ClusterOverview overview, PlannedLoad[] stores)
    {
        var least = Math.Max(1, stores.Average(store => store.Led) * overview.Options.ImbalancePercent / 100);
        var byLeaders = stores.OrderByDescending(store => store.Led).ThenBy(store => store.Id).ToArray();
        foreach (var most in byLeaders)
        {
            foreach (var fewest in byLeaders.Reverse().Where(store => most.Led - store.Led > least))
            {
                var idle = overview.FreeRegions.Select(region => region.Report).FirstOrDefault(region =>
                    region.Leader == most.Id && region.HasContents && ClusterOverview.LoadOf(region) == 0
                    && overview.MayLead(region, fewest));
                if (idle is not null)
                {
                    var reason = overview.IsQueue
                        ? $"{most.Store.Name} leads {most.Led} queue regions, and {fewest.Store.Name} {fewest.Led}"
                        : ReasonOf(most, fewest);
                    return Decide.For(idle, Goal.OfLeader(fewest.Id), reason);
                }
            }
        }

        return null;
    }

    // No voter of the busiest store's regions is on an idle one, so one gets a replica there. The leader follows.
    private static Decide? FindLoadedReplica(ClusterOverview overview, PlannedLoad[] byLoad, long least)
    {
        var busiest = byLoad[0];
        foreach (var idlest in byLoad.Reverse().Where(store => busiest.Requests - store.Requests > least))
        {
            var movable = overview.FreeRegions.Select(region => region.Report)
                .Where(region => region.HasContents && region.Leader == busiest.Id)
                .Where(region => IsAmongEmptiest(region) && FindLeaving(overview, region, idlest) != 0);
            if (FindBest(movable, busiest.Requests - idlest.Requests, least) is { } best)
            {
                var leaving = FindLeaving(overview, best, idlest);
                return Replace(overview, best, leaving, idlest, ReasonOf(busiest, idlest));
            }

            // Otherwise the next decision would move data away from the store again.
            bool IsAmongEmptiest(ReportedRegion region) => byLoad.All(
                store => store == idlest || idlest.Fill <= store.FillWith(ClusterOverview.WeightOf(region)));
        }

        return null;
    }

    private static Decide? FindReplica(ClusterOverview overview, PlannedLoad[] stores)
    {
        var mean = stores.Average(store => store.Fill);
        var byFill = stores.OrderByDescending(store => store.Fill).ThenBy(store => store.Id).ToArray();
        foreach (var fullest in byFill.Where(store => store.Fill > mean))
        {
            foreach (var emptiest in byFill.Reverse().Where(IsMuchEmptier))
            {
                var movable = overview.FreeRegions.Select(region => region.Report).Where(region =>
                    KeepsLoad(region) && MayReplace(overview, region, fullest.Id, emptiest) && IsBetterAfter(region));
                if (movable.MaxBy(region => (region.Leader != fullest.Id, region.Bytes)) is { } largest)
                {
                    var reason = $"{fullest.Store.Name} has {fullest.Bytes >> 20} MiB and "
                        + $"{emptiest.Store.Name} {emptiest.Bytes >> 20} MiB";
                    return Replace(overview, largest, fullest.Id, emptiest, reason);
                }

                // Data never moves against a spread load, or both would move the same regions for ever. A store with
                // gathered leaders has only regions that it leads, and so can one with a small disk.
                bool KeepsLoad(ReportedRegion region) => region.Leader != fullest.Id || !overview.SpreadsLeaders
                    || (!overview.IsQueue && ClusterOverview.LoadOf(region) == 0)
                    || (region.Voters.Length == 1
                        && emptiest.Requests + ClusterOverview.LoadOf(region) <= fullest.Requests);

                bool IsBetterAfter(ReportedRegion region)
                {
                    var bytes = ClusterOverview.WeightOf(region);
                    return fullest.FillWith(-bytes) >= emptiest.FillWith(bytes);
                }
            }

            bool IsMuchEmptier(PlannedLoad store) =>
                (fullest.Fill - store.Fill) * 100 > mean * overview.Options.ImbalancePercent;
        }

        return null;
    }

    // Returns the region that makes two stores most equal; null if each one would only exchange their roles. Loads
    // vary between measurements, so the other store must then have clearly less than the first one had.
    private static ReportedRegion? FindBest(IEnumerable<ReportedRegion> regions, long gap, long least) => regions
        .Where(region => ClusterOverview.LoadOf(region) is > 0 and var load && load + least <= gap)
        .MinBy(region => Math.Abs(gap - (2 * ClusterOverview.LoadOf(region))));

    // The voter that a store can replace: not the leader, and on the fullest disk. 0 means none.
    private static ulong FindLeaving(ClusterOverview overview, ReportedRegion region, PlannedLoad next) =>
        !overview.AllowsLeaderOn(overview.Rules.Find(region), next.Id)
            ? 0
            : region.Voters
                .Where(voter => voter != region.Leader && MayReplace(overview, region, voter, next))
                .OrderByDescending(voter => overview.Find(voter)?.Fill)
                .FirstOrDefault();

    private static bool MayReplace(ClusterOverview overview, ReportedRegion region, ulong leaving, PlannedLoad next)
    {
        if (!region.HasContents || !region.Voters.Contains(leaving) || region.Voters.Contains(next.Id)
            || region.Learners.Contains(next.Id) || !overview.CanTake(next, region)
            || overview.Find(leaving) is not { } store || overview.IsSilent(store))
        {
            return false;
        }

        var rule = overview.Rules.Find(region);
        var others = region.Voters.Where(voter => voter != leaving).ToArray();
        return rule.AllowsVoterIn(next.Store.Report.Zone)
            && overview.CountInZone(next.Id, others) <= overview.CountInZone(leaving, others)
            && (others.Append(next.Id).Any(voter => overview.AllowsLeaderOn(rule, voter)));
    }

    private static Decide Replace(
        ClusterOverview overview, ReportedRegion region, ulong leaving, PlannedLoad next, string reason) =>
        Decide.For(
            region,
            Goal.OfMembers(region.Voters.Where(voter => voter != leaving).Append(next.Id), region.Learners),
            reason);

    private static string ReasonOf(PlannedLoad busiest, PlannedLoad idlest) =>
        $"{busiest.Store.Name} leads {busiest.Led} regions with {busiest.Requests} requests/s, "
        + $"and {idlest.Store.Name} {idlest.Led} with {idlest.Requests}";
}
