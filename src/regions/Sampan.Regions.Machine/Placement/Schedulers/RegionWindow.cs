namespace Sampan.Placement.Schedulers;

/// <summary>
/// The regions of a large cluster among which the schedulers choose between two surveys of all regions. The other
/// regions count only with the load that they had at the last survey.
/// </summary>
internal sealed class RegionWindow
{
    /// <summary>The size of a window. In a cluster with fewer regions, each decision has its own survey.</summary>
    public const int RegionsMax = 128;

    private const int EmptyMax = 16;

    private readonly Dictionary<ulong, (long Bytes, long Requests, int Led)> _others = [];

    /// <summary>Chooses the regions from the one on that the survey has decided on, and some for splits.</summary>
    public RegionWindow(ClusterOverview all, ulong first)
    {
        var free = all.FreeRegions.Select(region => region.Report).ToArray();
        var chosen = free.Where(region => region.Region >= first).Concat(free).Take(RegionsMax)
            .Concat(free.Where(region => !region.HasContents).Take(EmptyMax))
            .Concat(free.Where(region => region.Bytes >= all.Options.SplitBytes).Take(EmptyMax));
        var part = PlacementCopy.OfPart(all.State, chosen.Select(region => region.Region));
        Regions = [.. part.Regions.Keys];
        var window = new ClusterOverview(part, new Dictionary<ulong, TimeSpan>(), all.Time, all.Options);
        foreach (var (whole, own) in all.Stores.Zip(window.Stores))
        {
            _others.Add(whole.Id, (whole.Bytes - own.Bytes, whole.Requests - own.Requests, whole.Led - own.Led));
        }
    }

    /// <summary>The regions.</summary>
    public IReadOnlyList<ulong> Regions { get; }

    /// <summary>Adds the load of all other regions to an overview of these.</summary>
    public ClusterOverview Complete(ClusterOverview window)
    {
        foreach (var store in window.Stores)
        {
            var (bytes, requests, led) = _others.GetValueOrDefault(store.Id);
            (store.Bytes, store.Requests, store.Led) =
                (store.Bytes + bytes, store.Requests + requests, store.Led + led);
        }

        window.IsWindow = true;
        return window;
    }
}
