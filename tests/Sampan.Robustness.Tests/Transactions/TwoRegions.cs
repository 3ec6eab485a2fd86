using System.Text;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.State;
using Sampan.TestSupport;

namespace Sampan.Robustness.Tests.Transactions;

/// <summary>Gives a new cluster two regions, which only the test changes.</summary>
internal static class TwoRegions
{
    private static readonly CommandSet<PlacementState> _commands = PlacementCommands.CreateSet();

    /// <summary>Returns a client that waits long enough for a slow machine.</summary>
    public static SampanClient Connect(params IEnumerable<string> addresses) => new(new SampanClientOptions
    {
        Addresses = [.. addresses],
        RequestTimeout = TimeSpan.FromMinutes(3),
    });

    /// <summary>Returns the placement group.</summary>
    public static RemoteGroup<PlacementState> PlacementOf(SampanClient client) =>
        client.Group(RegionNumber.Placement.Value, _commands);

    /// <summary>Splits the first region at a key.</summary>
    public static async Task SplitAsync(SampanClient client, string key, int members = 1)
    {
        await client.KeyValues().GetAsync(key);
        var placement = PlacementOf(client);
        await Poll.UntilAsync(async () => (await placement.ReadAsync(new ListStores())).Length == members);
        await placement.ProposeAsync(new PauseDecisions(DateTimeOffset.MaxValue));
        await ReachAsync(
            client,
            Goal.OfSplit(target: 0, Encoding.UTF8.GetBytes(key)),
            all => all.Count(region => region.Report?.Keys is not null) == 2);
    }

    /// <summary>Leaves the first region on one store only, and that of "z" on three.</summary>
    public static async Task MoveFirstAsync(SampanClient client, ulong store)
    {
        await client.KeyValues().SetRuleAsync(new KeyRule("z") { Voters = 3 });
        await client.KeyValues().SetRuleAsync(new KeyRule(string.Empty) { Voters = 1 });
        await ReachAsync(
            client, Goal.OfMembers([store], []), all => all[0].Report?.Voters.SequenceEqual([store]) == true);
    }

    private static async Task ReachAsync(SampanClient client, Goal goal, Func<KnownRegion[], bool> isReached) =>
        await Poll.UntilAsync(() => AdvanceAsync(PlacementOf(client), goal, isReached), obstacle => obstacle is null);

    private static async Task<string?> AdvanceAsync(
        RemoteGroup<PlacementState> placement, Goal goal, Func<KnownRegion[], bool> isReached)
    {
        var all = await placement.ReadAsync(new ListRegions());
        if (all is not [{ Report: { } first }, ..] || Array.Exists(all, region => region.Goal is not null))
        {
            return "a region has a goal, or no report";
        }

        try
        {
            return isReached(all) ? null : $"decision {await placement.ProposeAsync(Decide.For(first, goal, "test"))}";
        }
        catch (CommandException refusal)
        {
            // The report can be out of date.
            return refusal.Message;
        }
    }
}
