using System.Runtime.CompilerServices;
using System.Text.Json;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.State;
using Sampan.TestSupport;

namespace Sampan.Regions.Tests.Fixture;

/// <summary>Decides as an administrator would, and waits for the result.</summary>
internal static class Decisions
{
    /// <summary>
    /// Gives a region a goal, as soon as it and its stores are reported. A split would leave out other stores.
    /// </summary>
    public static Task DecideAsync(Group<PlacementState> placement, ulong region, Goal goal) =>
        Poll.UntilAsync(() => TryDecideAsync(placement, region, goal), refusal => refusal is null);

    /// <summary>Removes a store from the cluster.</summary>
    public static Task RemoveAsync(Group<PlacementState> placement, ulong store) => Poll.UntilAsync(async () =>
    {
        try
        {
            await placement.Raft.ChangeMembershipAsync(
                MembershipChange.Remove(new StoreId(store)), CancellationToken.None);
        }
        catch (RaftException)
        {
            // The leader has changed, or an earlier attempt has succeeded.
        }

        return await placement.ReadAsync(state => state.Stores[store].IsRemoved);
    });

    /// <summary>Waits until the regions have these ranges, and no goal is left.</summary>
    public static Task WaitForAsync(Group<PlacementState> placement, params string[] ranges) => WaitAsync(
        placement,
        state => state.Regions.Values.All(region => region.Goal is null)
            && state.Regions.Values.Select(region => region.Report?.Keys).OfType<KeyBounds>()
                .OrderBy(keys => keys.Start.Length == 0 ? string.Empty : keys.ToString(), StringComparer.Ordinal)
                .Select(keys => keys.ToString()).SequenceEqual(ranges, StringComparer.Ordinal),
        string.Join(", ", ranges));

    /// <summary>Waits for a state of the placement group. A failure shows the last state.</summary>
    public static Task WaitAsync(
        Group<PlacementState> placement,
        Func<PlacementState, bool> isReached,
        [CallerArgumentExpression(nameof(isReached))] string what = "") => Poll.UntilAsync(
        () => placement.ReadAsync(state => new PlacementCopy(state, previous: null).ToState()).AsTask(),
        isReached,
        state => JsonSerializer.Serialize(state),
        what);

    private static async Task<string?> TryDecideAsync(Group<PlacementState> placement, ulong region, Goal goal)
    {
        var (version, voters) = await placement.ReadAsync(
            state => state.Regions.GetValueOrDefault(region)?.Report is { } report
                && report.Voters.All(state.Stores.ContainsKey)
                ? (report.Version, (ulong[])[.. report.Voters])
                : default);
        try
        {
            await placement.ProposeAsync(new Decide
            {
                Region = region,
                Version = version,
                Voters = voters ?? [],
                Learners = [],
                Goal = goal,
                Reason = "test",
            });
            return null;
        }
        catch (CommandException refusal)
        {
            // The region is not reported yet, or has changed meanwhile.
            return refusal.Message;
        }
    }
}
