using Sampan.Placement.State;

namespace Sampan.Placement.Commands;

/// <summary>Sets and ends goals, together with their entries in the history.</summary>
internal static class GoalChanges
{
    /// <summary>Sets the goal of a region, and returns the number of the decision.</summary>
    public static ulong Set(
        PlacementState state, KnownRegion region, Goal goal, ulong target, string reason, DateTimeOffset time)
    {
        var number = state.LastDecision + 1;
        var failures = region.Failures;
        End(state, region, $"decision {number} replaced it", time);
        region.Goal = goal.AsDecision(number, target);
        state.Index.AddBusy(region);
        region.Failures = failures;
        region.FailureTime = null;
        return Record(state, region.Region, Describe(state, region.Goal), reason, time);
    }

    /// <summary>Adds a decision to the history, and returns its number.</summary>
    public static ulong Record(PlacementState state, ulong region, string text, string reason, DateTimeOffset time)
    {
        state.Decisions.Add(
            new Decision { Number = ++state.LastDecision, Time = time, Region = region, Text = text, Reason = reason });
        if (state.Decisions.Count > PlacementState.DecisionsMax)
        {
            state.Decisions.RemoveAt(0);
        }

        return state.LastDecision;
    }

    /// <summary>Records the end of a decision, if the history still has it.</summary>
    public static void Close(PlacementState state, ulong number, string? failure, DateTimeOffset time)
    {
        if (state.Decisions.FindLast(one => one.Number == number) is { } decision)
        {
            (decision.EndTime, decision.Failure) = (time, failure);
        }
    }

    /// <summary>Ends the goal of a region. Without a failure, it was reached.</summary>
    public static void End(PlacementState state, KnownRegion region, string? failure, DateTimeOffset time)
    {
        if (region.Goal is not { } goal)
        {
            return;
        }

        region.Goal = null;
        region.FailureTime = failure is null ? null : time;
        region.Failures = failure is null ? 0 : region.Failures + 1;
        if (goal.Kind == GoalKind.Split && state.Regions.TryGetValue(goal.Target, out var target))
        {
            if (failure is null)
            {
                region.SplitTime = time;
                target.SplitTime = time;
            }
            else if (target.Report?.Keys is null)
            {
                End(state, target, $"region {region.Region} does not need it anymore", time);
            }
        }

        Close(state, goal.Decision, failure, time);
    }

    private static string Describe(PlacementState state, Goal goal) => goal.Kind switch
    {
        GoalKind.Members => $"change its members to {state.NamesOf(goal.Voters ?? [])}"
            + (goal.Learners is { Length: > 0 } learners ? $", learners {state.NamesOf(learners)}" : string.Empty),
        GoalKind.Leader => $"make {state.NameOf(goal.Leader)} its leader",
        GoalKind.Merge => $"merge it into region {goal.Target}",
        _ when goal.Key is { } key => $"split it at {KeyText.Of(key)} into region {goal.Target}",
        _ when goal.IsOneChunk => $"split it at its end into region {goal.Target}",
        _ => $"move half of its bytes to region {goal.Target}",
    };
}
