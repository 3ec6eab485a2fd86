namespace Sampan.Placement.Schedulers;

/// <summary>How busy the machine of a store was between the last two measurements.</summary>
/// <param name="BusyCores">The CPU time of its process in each second.</param>
/// <param name="Cores">The processors that its process may use.</param>
internal readonly record struct StoreUsage(double BusyCores, int Cores)
{
    // The gap between each pair of shares keeps a store from becoming short because of the leaders that it has got.
    private const double ShortCpuShare = 0.75, RoomCpuShare = 0.6;
    private const double ShortWaitShare = 0.5, RoomWaitShare = 0.25;

    /// <summary>The share of its threads for reads that were waiting for the disk.</summary>
    public double DiskShare { get; init; }

    /// <summary>The share of the time in which some of its threads were waiting for a CPU.</summary>
    public double CpuWaitShare { get; init; }

    /// <summary>Whether the disk is nearly full, damaged, slow or hung.</summary>
    public bool IsDiskSick { get; init; }

    /// <summary>
    /// Whether other stores should take some of its requests. If all stores wait for a CPU, for example on one machine,
    /// more leaders would only need more CPU time.
    /// </summary>
    public bool IsShortAmong(IEnumerable<StoreUsage> all)
    {
        var isStarved = CpuWaitShare >= ShortWaitShare && all.Any(other => other.CpuWaitShare < RoomWaitShare);
        return isStarved || BusyCores >= Cores * ShortCpuShare || DiskShare >= ShortWaitShare;
    }

    /// <summary>Whether it can also do all work of these stores.</summary>
    public bool HasRoomFor(IReadOnlyCollection<StoreUsage> others) =>
        !IsDiskSick
        && BusyCores + others.Sum(other => other.BusyCores) <= Cores * RoomCpuShare
        && CpuWaitShare < RoomWaitShare
        && DiskShare + others.Sum(other => other.DiskShare) <= RoomWaitShare;
}
