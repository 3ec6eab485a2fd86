using Sampan.Placement.Rules;
using Sampan.Placement.State;

namespace Sampan.Placement.Commands;

/// <summary>Checks a goal against the present state, because administrators set goals too.</summary>
internal sealed class GoalCheck(PlacementState state, ReportedRegion region)
{
    private string Name => RegionNumber.NameOf(region.Region);

    /// <summary>Why the region cannot get this goal, as a sentence; null if it can.</summary>
    public string? FindProblem(Goal goal) => goal.Kind switch
    {
        GoalKind.Members => OfMembers(goal.Voters ?? [], goal.Learners ?? []),
        GoalKind.Leader when region.IsQueue && region.Voters.Contains(goal.Leader)
            && state.Stores.GetValueOrDefault(goal.Leader)?.Report.HasKafkaAddress != true =>
            $"{state.NameOf(goal.Leader)} has no listen-kafka-address, so it cannot lead region {Name}",
        GoalKind.Leader => region.Voters.Contains(goal.Leader)
            ? null
            : $"{state.NameOf(goal.Leader)} has no voter of region {Name}; "
                + $"the voters are {state.NamesOf(region.Voters)}",
        GoalKind.Split or GoalKind.Merge when region.IsQueue || RegionNumber.IsQueue(goal.Target) =>
            $"region {(region.IsQueue ? Name : RegionNumber.NameOf(goal.Target))} belongs to the message queue; only "
            + "regions of keys can be split or merged",
        GoalKind.Split => OfSplit(goal),
        GoalKind.Merge => OfMerge(goal.Target),
        _ => $"the kind of the goal is {(int)goal.Kind}, which this release does not know",
    };

    private string? OfMembers(ulong[] voters, ulong[] learners)
    {
        // Only new members must be on existing stores. A member can stay on a removed store until it is replaced.
        foreach (var store in voters.Concat(learners).Except(region.Voters).Except(region.Learners))
        {
            if (!state.Stores.TryGetValue(store, out var known) || known.IsRemoved)
            {
                return $"there is no store {state.NameOf(store)}";
            }
        }

        if (voters.Concat(learners).Distinct().Count() != voters.Length + learners.Length)
        {
            return $"a store has two members of region {Name}; it can have one";
        }

        // An empty region loses nothing, and gets the members of the region whose keys it will have.
        var least = region.HasContents
            ? Math.Min(region.Voters.Length, new RuleTable(state.Rules).MostVotersOf(region.Region, region.Keys))
            : 1;
        return voters.Length < least
            ? $"region {Name} would have {voters.Length} voters; it must have at least {least}"
            : null;
    }

    private string? OfSplit(Goal goal)
    {
        if (region.Keys is not { } keys)
        {
            return $"region {Name} is empty, so it cannot be split";
        }

        if (goal.Key is { } key)
        {
            var rule = new RuleTable(state.Rules).Find(key);
            if (!keys.CanDivideAt(key))
            {
                return $"the key {KeyText.Of(key)} is not within the range {keys} of region {Name}";
            }

            // A rule can begin within keys that it keeps together itself.
            if (!key.AsSpan().SequenceEqual(rule.Prefix) && !KeyGroups.MayBeginWith(key, rule.KeepTogether))
            {
                return $"the key {KeyText.Of(key)} is within {KeyText.Of(KeyGroups.StartOf(key, rule.KeepTogether))}, "
                    + "whose keys stay together";
            }
        }

        if (goal.Target == 0)
        {
            return !state.Stores.ContainsKey(region.Leader) ? $"there is no store {state.NameOf(region.Leader)}"
                : state.Regions.Count >= PlacementState.RegionsMax ? $"there are already {state.Regions.Count} regions"
                : null;
        }

        return !state.Regions.TryGetValue(goal.Target, out var target) || target.Report is not { Keys: null }
            ? $"there is no empty region {goal.Target}"
            : FindOther(goal.Target) is { } other
                ? $"region {goal.Target} will get keys of region {other}"
                : null;
    }

    private string? OfMerge(ulong number) =>
        region.Keys is { } keys
        && state.Regions.TryGetValue(number, out var target)
        && target.Report?.Keys is { } others
        && (keys.IsFollowedBy(others) || others.IsFollowedBy(keys))
            ? null
            : $"region {number} has no keys next to those of region {Name}";

    private ulong? FindOther(ulong target)
    {
        foreach (var other in state.Index.ListBusy())
        {
            if (other.Goal is { Kind: GoalKind.Split } goal && goal.Target == target && other.Region != region.Region)
            {
                return other.Region;
            }
        }

        return null;
    }
}
