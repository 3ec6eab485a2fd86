using System.Text;
using Sampan.Base;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.State;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Regions;

/// <summary>An administrator who splits and merges regions all the time, while the writers write.</summary>
internal sealed class RegionChanges(MemberCluster cluster, RegionWriters writers, ulong seed)
{
    private const int RegionsMax = 3;

    private readonly Prng _prng = new(seed);
    private readonly RemoteGroup<PlacementState> _placement =
        writers.Client.Group(RegionNumber.Placement.Value, PlacementCommands.CreateSet());

    private int _withKeys = 1;

    /// <summary>The number of completed splits.</summary>
    public int Splits { get; private set; }

    /// <summary>The number of completed merges.</summary>
    public int Merges { get; private set; }

    /// <summary>Runs the writers, and changes regions, until the token is canceled.</summary>
    public Task RunAsync(CancellationToken end) => Task.WhenAll(writers.RunAsync(end), ChangeAsync(end));

    /// <summary>Returns whether a member has compacted the log of a region, for which it needs a flush.</summary>
    public async Task<bool> HasCompactedAsync(int member)
    {
        foreach (var region in await _placement.ReadAsync(new ListRegions()))
        {
            // The log of a new replica begins after a few entries too.
            if ((await writers.StatusAsync(member, RegionNumber.ToGroup(region.Region).Value)).FirstIndex > 100)
            {
                return true;
            }
        }

        return false;
    }

    private async Task ChangeAsync(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            await cluster.UntilAsync(
                "the regions have reached their goals", async () => end.IsCancellationRequested || await DecideAsync());
            await Task.Delay(20 * writers.Pause, MemberCluster.Time, CancellationToken.None);
        }
    }

    // Returns whether a region has got a new goal.
    private async Task<bool> DecideAsync()
    {
        var regions = (await _placement.ReadAsync(new ListRegions()))
            .Where(region => !RegionNumber.IsQueue(region.Region)).ToArray();
        ReportedRegion[] reports = [.. regions.Select(region => region.Report).OfType<ReportedRegion>()];
        if (reports.Length == 0 || regions.Any(region => region.Goal is not null))
        {
            return false;
        }

        ReportedRegion[] withKeys = [.. reports.Where(report => report.Keys is not null)];
        Splits += Math.Max(0, withKeys.Length - _withKeys);
        Merges += Math.Max(0, _withKeys - withKeys.Length);
        _withKeys = withKeys.Length;
        var key = Encoding.UTF8.GetBytes(RegionWriters.KeyOf(_prng.NextBelow(RegionWriters.Keys)));
        var (chosen, other) = (reports[_prng.NextBelow(reports.Length)], reports[_prng.NextBelow(reports.Length)]);
        var empty = Array.Find(reports, report => report.Keys is null)?.Region ?? 0;
        var goal = withKeys.Length >= RegionsMax || (withKeys.Length > 1 && (Merges == 0 || _prng.Chance(1, 2)))
            ? Goal.OfMerge(other.Region)
            : Goal.OfSplit(empty, key);
        try
        {
            await _placement.ProposeAsync(Decide.For(chosen, goal, "a test"));
            return true;
        }
        catch (CommandException)
        {
            // The regions are no neighbors, the key is in another one, or a report is out of date.
            return false;
        }
    }
}
