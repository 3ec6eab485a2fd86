using Sampan.Lives.Tests.Machines;
using Sampan.Placement;
using Sampan.Placement.State;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>Splits, merges and moves regions, and waits for the end of each change.</summary>
internal sealed class RegionChanges(World world, KeyValueCluster cluster)
{
    /// <summary>Returns the regions with keys, when none has a goal.</summary>
    public async Task<ReportedRegion[]> ReadAsync()
    {
        await cluster.WaitAsync(state => state.Regions.Values.All(region => region.Goal is null));
        return await cluster.Placement.ReadAsync(state => state.Regions.Values.Select(region => region.Report)
            .OfType<ReportedRegion>().Where(report => report.Keys is not null).ToArray());
    }

    /// <summary>Splits a region at one of these keys.</summary>
    public async Task SplitAsync(IEnumerable<string> keys)
    {
        var regions = await ReadAsync();
        var (region, key) = world.Choose(
            from one in regions
            from name in keys
            let bytes = (Bytes)name
            where one.Keys!.Range.Contains(bytes.Span) && !one.Keys.Range.Start.Span.SequenceEqual(bytes.Span)
            select (one, bytes));
        await DecideAsync(region, Goal.OfSplit(target: 0, key.ToArray()));
        await CountAsync(regions.Length + 1);
    }

    /// <summary>Merges the first two regions.</summary>
    public async Task MergeAsync()
    {
        var regions = await ReadAsync();
        var first = regions.Single(one => one.Keys!.Range.Start.IsEmpty);
        var next = regions.Single(one => one.Keys!.Range.Start.Span.SequenceEqual(first.Keys!.Range.End.Span));
        var pair = world.Shuffle([first, next]);
        await DecideAsync(pair[0], Goal.OfMerge(pair[1].Region));
        await CountAsync(regions.Length - 1);
    }

    /// <summary>Moves a region to three of the first stores.</summary>
    public async Task MoveAsync(int stores)
    {
        var chosen = world.Shuffle(Enumerable.Range(1, stores).Select(store => (ulong)store))[..3];
        await DecideAsync(world.Choose(await ReadAsync()), Goal.OfMembers(chosen.Order(), []));
    }

    // Placement gives a goal up, and says why, if a store that it needs has failed.
    private async Task DecideAsync(ReportedRegion region, Goal goal)
    {
        world.Note($"region {region.Region}: {goal.Kind}");
        await world.UntilAsync(async () =>
        {
            await cluster.DecideAsync(region.Region, goal);
            await ReadAsync();
            var failure = await cluster.Placement.ReadAsync(
                state => state.Decisions.Last(decision => decision.Region == region.Region).Failure);
            if (failure is not null)
            {
                world.Note($"region {region.Region}: {failure}");
                await world.PassAsync(TimeSpan.FromSeconds(2));
            }

            return failure is null;
        });
    }

    private Task CountAsync(int regions) => world.UntilAsync(async () => (await ReadAsync()).Length == regions);
}
