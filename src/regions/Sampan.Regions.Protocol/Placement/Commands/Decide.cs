using Sampan.Placement.Rules;
using Sampan.Placement.State;

namespace Sampan.Placement.Commands;

/// <summary>
/// Sets the goal of a region, in place of the one before. Refused if the region was reported with another version or
/// other members since the decision was prepared. A split without a target creates an empty region.
/// </summary>
/// <remarks>The result is the number of the decision.</remarks>
internal sealed class Decide : ICommand<PlacementState, ulong>
{
    /// <summary>The region.</summary>
    public required ulong Region { get; init; }

    /// <summary>The version for which the decision was prepared.</summary>
    public required ulong Version { get; init; }

    /// <summary>The voters for which the decision was prepared.</summary>
    public required ulong[] Voters { get; init; }

    /// <summary>The learners for which the decision was prepared.</summary>
    public required ulong[] Learners { get; init; }

    /// <summary>What the region shall become.</summary>
    public required Goal Goal { get; init; }

    /// <summary>Why, in plain English: <c>it has 131 MiB, more than 128 MiB</c>.</summary>
    public required string Reason { get; init; }

    /// <summary>
    /// Stores that do not answer. The target region of a split begins without them, or the split would have to wait.
    /// </summary>
    public ulong[] Silent { get; init; } = [];

    /// <summary>
    /// The last decision that the scheduler knew. A later goal, such as an administrator's, is not replaced. Null
    /// replaces any goal.
    /// </summary>
    public ulong? LastKnown { get; set; }

    /// <summary>Prepares a decision for a region as it was reported.</summary>
    public static Decide For(ReportedRegion region, Goal goal, string reason, ulong[]? silent = null) => new()
    {
        Region = region.Region,
        Version = region.Version,
        Voters = region.Voters,
        Learners = region.Learners,
        Goal = goal,
        Reason = reason,
        Silent = silent ?? [],
    };

    /// <inheritdoc/>
    public ulong Apply(PlacementState state, CommandContext context)
    {
        if (!state.Regions.TryGetValue(Region, out var region) || region.Report is not { } report)
        {
            throw new CommandException($"there is no region {RegionNumber.NameOf(Region)}");
        }

        if (report.Version != Version || !report.HasMembers(Voters, Learners))
        {
            throw new CommandException(
                $"region {RegionNumber.NameOf(Region)} has changed: it has version {report.Version} and the members "
                + $"{state.NamesOf(report.Voters.Concat(report.Learners))}");
        }

        if (region.Goal?.Decision > LastKnown)
        {
            throw new CommandException(
                $"region {RegionNumber.NameOf(Region)} has got another goal by decision {region.Goal?.Decision}");
        }

        if (new GoalCheck(state, report).FindProblem(Goal) is { } problem)
        {
            throw new CommandException(problem);
        }

        var target = Goal.Kind == GoalKind.Split && Goal.Target == 0 ? AddRegion(state, report.Leader) : Goal.Target;
        var number = GoalChanges.Set(state, region, Goal, target, Reason, context.Time);
        if (Goal.Kind == GoalKind.Split)
        {
            PrepareTarget(state, state.Regions[target], report, context.Time);
        }

        return number;
    }

    /// <summary>Adds an empty region, which begins with one replica on this store. Returns its number.</summary>
    internal static ulong AddRegion(PlacementState state, ulong creator) =>
        AddRegion(state, ++state.LastRegion, creator).Region;

    /// <summary>Adds a region with a number that was never used.</summary>
    internal static KnownRegion AddRegion(PlacementState state, ulong number, ulong creator)
    {
        var region = new KnownRegion
        {
            Region = number,
            Creator = creator,
            CreatorIncarnation = state.Stores[creator].Report.Incarnation,
        };
        state.Regions.Add(number, region);
        state.Index.AddBusy(region);
        return region;
    }

    // A store can move keys only between regions of which it has replicas, so both have the same members.
    private void PrepareTarget(
        PlacementState state, KnownRegion target, ReportedRegion source, DateTimeOffset time)
    {
        var voters = source.Voters.Where(CanJoin).ToArray();
        var learners = source.Learners.Where(CanJoin).ToArray();
        target.FailureTime = null;
        if (target.Report?.HasMembers(voters, learners) != true)
        {
            var members = Goal.OfMembers(voters, learners);
            GoalChanges.Set(state, target, members, 0, $"it will get keys of region {source.Region}", time);
        }

        bool CanJoin(ulong store) =>
            store == source.Leader
            || (!Silent.Contains(store) && state.Stores.TryGetValue(store, out var known) && !known.IsRemoved);
    }
}
