using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>What a store has, and will have when all open goals are reached.</summary>
internal sealed class PlannedLoad(KnownStore store, int zone, TimeSpan silence)
{
    /// <summary>The ID of the store.</summary>
    public ulong Id { get; } = store.Report.Store;

    /// <summary>The store.</summary>
    public KnownStore Store { get; } = store;

    /// <summary>A number of its zone. A store without a zone has a number of its own.</summary>
    public int Zone { get; } = zone;

    /// <summary>How long the placement leader has not heard from it.</summary>
    public TimeSpan Silence { get; } = silence;

    /// <summary>The size of its replicas.</summary>
    public long Bytes { get; set; }

    /// <summary>The size of the replicas that it will get. They are part of <see cref="Bytes"/>.</summary>
    public long ComingBytes { get; set; }

    /// <summary>The size of the replicas that it will get of the other kind of regions: keys or messages.</summary>
    public long OtherComingBytes { get; set; }

    /// <summary>The size of the replicas that it will lose. They are not part of <see cref="Bytes"/>.</summary>
    public long LeavingBytes { get; set; }

    /// <summary>The load of the regions that it leads. Idle ones count as none.</summary>
    public long Requests { get; set; }

    /// <summary>How many regions with contents it leads.</summary>
    public int Led { get; set; }

    /// <summary>How many regions get new members on it.</summary>
    public int Changes { get; set; }

    /// <summary>How many regions in which it votes move keys.</summary>
    public int Moves { get; set; }

    /// <summary>
    /// The part of the disk that its replicas fill, without what other programs have there: 0 to 1.
    /// </summary>
    public double Fill => FillWith(0);

    /// <summary>The same with more, or less, data.</summary>
    public double FillWith(long bytes) =>
        (double)(Bytes + bytes) / Math.Max(1, Store.Report.FreeBytes + Bytes + LeavingBytes - ComingBytes);

    /// <summary>Whether enough of the disk will be free when all open goals are reached.</summary>
    public bool KeepsFree(int freePercent) => HasSpaceFor(-LeavingBytes, freePercent);

    /// <summary>Whether enough of the disk stays free after it has got more data.</summary>
    public bool HasSpaceFor(long bytes, int freePercent) =>
        Store.Report.FreeBytes - ComingBytes - OtherComingBytes - bytes
        >= Store.Report.TotalBytes / 100 * freePercent;
}
