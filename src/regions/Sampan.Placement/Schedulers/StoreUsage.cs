namespace Sampan.Placement.Schedulers;

/// <summary>How busy the machine of a store was between the last two measurements.</summary>
/// <param name="BusyCores">The CPU time of its process in each second.</param>
/// <param name="Cores">The processors that its process may use.</param>
/// <param name="IsDiskBusy">Whether most of its threads for reads were waiting for the disk.</param>
internal readonly record struct StoreUsage(double BusyCores, int Cores, bool IsDiskBusy)
{
    // The gap between both shares keeps a store from becoming short because of the leaders that it has got.
    private const double ShortShare = 0.75;
    private const double RoomShare = 0.6;

    /// <summary>Whether the disk is nearly full, damaged, slow or hung.</summary>
    public bool IsDiskSick { get; init; }

    /// <summary>Whether other stores should take some of its requests.</summary>
    public bool IsShort => IsDiskBusy || BusyCores >= Cores * ShortShare;

    /// <summary>Whether it can also do the work of other stores that keep this many cores busy.</summary>
    public bool HasRoomFor(double otherCores) =>
        !IsDiskBusy && !IsDiskSick && BusyCores + otherCores <= Cores * RoomShare;
}
