using Sampan.Base;
using Sampan.Model;
using Sampan.Placement.Rules;
using Sampan.Placement.State;

namespace Sampan.Placement.Steps;

/// <summary>
/// Compares the goal of a region with its present state, and finds what the store that leads it does next. The store
/// first finishes an open move of a region, whatever its goal is.
/// </summary>
internal static class GoalSteps
{
    /// <summary>Finds the next step.</summary>
    /// <param name="state">The state of the placement group on this store, which may be old.</param>
    /// <param name="region">The region, which this store leads.</param>
    /// <param name="goal">The goal of the region.</param>
    /// <param name="target">The target region of the goal; null if this store has no replica of it.</param>
    public static RegionStep FindNext(PlacementState state, PresentRegion region, Goal goal, PresentRegion? target) =>
        goal.Kind switch
        {
            GoalKind.Members => OfMembers(state, region, goal.Voters ?? [], goal.Learners ?? []),
            not GoalKind.Leader when region.HasOpenMove => new RegionStep { Kind = StepKind.FinishMove },
            _ when FindDeparture(state, region) is { } departure => departure,
            GoalKind.Leader => OfLeader(state, region, goal.Leader),
            GoalKind.Split => OfSplit(state, region, goal, target),
            GoalKind.Merge => OfMerge(state, region, goal, target),
            _ => Impossible($"the kind of the goal is {(int)goal.Kind}, which this release does not know"),
        };

    /// <summary>Whether a later decision has changed the goal of a region, or that of its target.</summary>
    public static bool IsOutdated(PlacementState earlier, PlacementState latest, ulong region)
    {
        var target = earlier.Regions.GetValueOrDefault(region)?.Goal?.Target ?? 0;
        return latest.LastDecision > earlier.LastDecision && (HasOtherGoal(region) || HasOtherGoal(target));

        bool HasOtherGoal(ulong number) => latest.Regions.GetValueOrDefault(number)?.Goal?.Decision
            != earlier.Regions.GetValueOrDefault(number)?.Goal?.Decision;
    }

    /// <summary>Finds the next step of a region without a goal.</summary>
    internal static RegionStep FindWithoutGoal(PlacementState state, PresentRegion region) => region.HasOpenMove
        ? new RegionStep { Kind = StepKind.FinishMove }
        : FindDeparture(state, region) ?? Wait("the region has no goal");

    // Returns the change that removes the members on removed stores; null if there are none, or they cannot leave now.
    private static RegionStep? FindDeparture(PlacementState state, PresentRegion region)
    {
        var present = MemberStores.Of(region.Members, state);
        var step = OfMembers(state, region, present.Voters, present.Learners);
        return step.Kind == StepKind.ChangeMembers && present.Lost.Length == 0 ? step : null;
    }

    // A removed store leaves without a successor, unless it still contributes its copy while one can be found.
    private static bool IsGone(PlacementState state, PresentRegion region, MemberStores present, ulong store)
    {
        if (state.Stores.GetValueOrDefault(store)?.IsRemoved != true)
        {
            return false;
        }

        var contributes = present.Voters.Contains(store) && region.IsConnected(store);
        return !contributes
            || state.Stores.All(one => one.Value.IsRemoved || one.Value.IsLearner || present.Voters.Contains(one.Key));
    }

    private static RegionStep OfMembers(
        PlacementState state, PresentRegion region, ulong[] voters, ulong[] learners)
    {
        // Such members of a queue region are not reported. If the goal ended now, the placement leader would take the
        // report from the middle of the change for its result, and undo the change.
        if (region.Members.IsJoint || region.HasUncommittedMembers)
        {
            return Wait("the members are changing");
        }

        var present = MemberStores.Of(region.Members, state);
        voters = Array.FindAll(voters, Stays);
        learners = Array.FindAll(learners, Stays);
        if (present.Lost.Length == 0
            && present.Voters.SequenceEqual(voters) && present.Learners.SequenceEqual(learners))
        {
            return new RegionStep { Kind = StepKind.Reached };
        }

        // The goal was set when the region was reported as empty, or it merges into a region that has lost a voter.
        var wanted = new RuleTable(state.Rules).MostVotersOf(region.Region, KeyBounds.Of(region.Range));
        if (voters.Length < Math.Max(1, Math.Min(present.Voters.Count(Stays), wanted)))
        {
            return Impossible($"region {region.Name} would have only {voters.Length} voters");
        }

        if (voters.Contains(region.Store))
        {
            return Change(state, region, voters, learners);
        }

        // The leader leaves last. If all other voters stay, the group knows best which one is alive and has the log.
        return present.Voters.All(store => store == region.Store || voters.Contains(store)) && present.Voters.Length > 1
            ? new RegionStep { Kind = StepKind.TransferLeadership }
            : present.Voters.Where(voters.Contains).FirstOrDefault(region.IsConnected) is var next and > 0
                ? Transfer(region, next)
                : Change(state, region, [.. voters, region.Store], [.. learners.Where(store => store != region.Store)]);

        bool Stays(ulong store) => !IsGone(state, region, present, store);
    }

    private static RegionStep Change(PlacementState state, PresentRegion region, ulong[] voters, ulong[] learners)
    {
        // A change is in force before it is committed, so a leader without the new majority could not undo it (I-90).
        // A new member counts as connected, because it votes only after it has received the log.
        var present = MemberStores.Of(region.Members, state);
        var all = present.Voters.Concat(present.Learners);
        var absent = voters.Intersect(all).Where(store => store != region.Store && !region.IsConnected(store)).ToList();
        if (absent.Count * 2 >= voters.Length)
        {
            return Impossible($"region {region.Name} would have no majority without {state.NamesOf(absent)}");
        }

        return new RegionStep
        {
            Kind = StepKind.ChangeMembers,
            Change = new MembershipChange(
            [
                .. present.Lost.Concat(all.Except(voters).Except(learners)).Select(StepOf(MemberChangeKind.Remove)),
                .. voters.Except(present.Voters).Select(StepOf(MemberChangeKind.AddVoter)),
                .. learners.Except(present.Learners).Select(StepOf(MemberChangeKind.AddLearner)),
            ]),
        };

        static Func<ulong, MemberChange> StepOf(MemberChangeKind kind) =>
            store => new MemberChange(kind, new Member(ReplicaId.None, new StoreId(store)));
    }

    private static RegionStep OfLeader(PlacementState state, PresentRegion region, ulong leader) =>
        region.Store == leader ? new RegionStep { Kind = StepKind.Reached }
        : MemberStores.Of(region.Members, state).Voters.Contains(leader) ? Transfer(region, leader)
        : Impossible($"{state.NameOf(leader)} has no voter of region {region.Name}");

    private static RegionStep Transfer(PresentRegion region, ulong store)
    {
        foreach (var member in region.Members.Members)
        {
            if (member.Store.Value == store)
            {
                return new RegionStep { Kind = StepKind.TransferLeadership, NextLeader = member.Replica };
            }
        }

        return Impossible($"the store {new StoreId(store)} has no member of region {region.Name}");
    }

    private static RegionStep OfSplit(PlacementState state, PresentRegion region, Goal goal, PresentRegion? target)
    {
        if (KeyBounds.Of(region.Range) is not { } keys)
        {
            return Impossible($"region {region.Region} is empty");
        }

        // The target region has a goal of its own, to get the members of this one.
        if (state.Regions.GetValueOrDefault(goal.Target) is not { } known || known.FailureTime is not null)
        {
            var cause = state.Decisions.FindLast(one => one.Region == goal.Target)?.Failure;
            return Impossible($"region {goal.Target} did not get the members of region {region.Region}"
                + (cause is null ? string.Empty : $": {cause}"));
        }

        if (known.Goal is not null)
        {
            return Wait($"region {goal.Target} does not have the members of region {region.Region} yet");
        }

        if (target is null)
        {
            return Impossible($"{state.NameOf(region.Store)} has no replica of region {goal.Target}");
        }

        if (KeyBounds.Of(target.Range) is { } moved && !keys.IsFollowedBy(moved))
        {
            return Impossible($"region {goal.Target} has other keys: {moved}");
        }

        var parts = new RuleTable(state.Rules).Find(keys.Start).KeepTogether;
        var middle = goal.IsOneChunk ? null : region.MiddleKey?.ToArray();

        // The sizes of both regions are hard to compare: the old region includes overwritten values, and the keys of
        // the new region are not compressed yet. So a split ends at the middle key, if a region can begin there.
        var end = goal.Key ?? (middle is not null && KeyGroups.MayBeginWith(middle, parts) ? middle : null);
        if (end is not null && keys.CanDivideAt(end))
        {
            return MoveChunk(firstKey: end);
        }

        if (goal.Key is not null)
        {
            return new RegionStep { Kind = StepKind.Reached };
        }

        // More keys than a chunk has can stay together. The split goes on until all of them have moved.
        if (target.Range is not { } range || !KeyGroups.MayBeginWith(range.Start.Span, parts))
        {
            return MoveChunk(firstKey: null);
        }

        var hasMiddle = middle is not null && range.Contains(middle);
        return hasMiddle || goal.IsOneChunk || target.Bytes >= region.Bytes
            ? new RegionStep { Kind = StepKind.Reached }
            : MoveChunk(firstKey: null);

        RegionStep MoveChunk(byte[]? firstKey) => new()
        {
            Kind = StepKind.MoveChunk,
            Target = goal.Target,
            IsAtEnd = true,
            FirstKey = firstKey,
            KeepTogether = parts,
        };
    }

    private static RegionStep OfMerge(PlacementState state, PresentRegion region, Goal goal, PresentRegion? target)
    {
        if (KeyBounds.Of(region.Range) is not { } keys)
        {
            return new RegionStep { Kind = StepKind.Reached };
        }

        // Otherwise each of the two would follow the members of the other for ever.
        if (state.Regions.GetValueOrDefault(goal.Target)?.Goal is { Kind: GoalKind.Merge } later
            && later.Target == region.Region && later.Decision > goal.Decision)
        {
            return Impossible($"decision {later.Decision} merges region {goal.Target} into this region");
        }

        if (target is null || !HasSameMembers(state, region, target))
        {
            // This region is the smaller one, so it moves to the stores of the other.
            return !state.Regions.TryGetValue(goal.Target, out var known) || known.Report is not { } report
                ? Impossible($"there is no region {goal.Target}")
                : OfMembers(state, region, report.Voters, report.Learners) is { Kind: not StepKind.Reached } step
                    ? step
                    : Wait($"the members of region {goal.Target} are changing");
        }

        var others = KeyBounds.Of(target.Range);
        var isAtEnd = others is not null && keys.IsFollowedBy(others);
        if (!IsNextTo(others))
        {
            // The replica on this store can be behind the one that has reported the keys.
            return IsNextTo(state.Regions.GetValueOrDefault(goal.Target)?.Report?.Keys)
                ? Wait($"the replica of region {goal.Target} is catching up")
                : Impossible($"region {goal.Target} has no keys next to those of region {region.Region}");
        }

        return new RegionStep
        {
            Kind = StepKind.MoveChunk,
            Target = goal.Target,
            IsAtEnd = isAtEnd,
            MayEmptyRegion = true,
            KeepTogether = new RuleTable(state.Rules).Find(keys.Start).KeepTogether,
        };

        bool IsNextTo(KeyBounds? bounds) =>
            bounds is not null && (keys.IsFollowedBy(bounds) || bounds.IsFollowedBy(keys));
    }

    private static bool HasSameMembers(PlacementState state, PresentRegion region, PresentRegion target)
    {
        var (own, others) = (MemberStores.Of(region.Members, state), MemberStores.Of(target.Members, state));
        return own.Voters.SequenceEqual(others.Voters) && own.Learners.SequenceEqual(others.Learners);
    }

    private static RegionStep Wait(string reason) => new() { Kind = StepKind.Wait, Reason = reason };

    private static RegionStep Impossible(string reason) => new() { Kind = StepKind.Impossible, Reason = reason };
}
