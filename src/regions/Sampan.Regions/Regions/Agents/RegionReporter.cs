using Sampan.Base;
using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.State;
using Sampan.Placement.Steps;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;
using Sampan.Regions.Storage;

namespace Sampan.Regions.Agents;

/// <summary>Describes this store and its regions to the placement group. One caller at a time measures.</summary>
internal sealed class RegionReporter(StoreHost host, RegionStore regions, KeyValueOptions options, IPlacedQueue? queue)
{
    // The latest measurements of the regions of this store. The next ones replace the table, which others may read.
    private Dictionary<ulong, (RegionLoad.Measured Load, long PerSecond)> _measured = [];
    private long _measuredAt = host.Time.GetTimestamp();
    private long _measuredBytes;

    /// <summary>
    /// Measures every 10 s. After many writes it does so earlier, or regions would be far too large when they split.
    /// </summary>
    public bool MaybeMeasure()
    {
        var (seconds, written) = (host.Time.GetElapsedTime(_measuredAt).TotalSeconds, regions.Database.WrittenBytes);
        if (seconds < (written - _measuredBytes > options.Placement.SplitBytes / 8 ? 1 : 10))
        {
            return false;
        }

        (_measuredAt, _measuredBytes) = (host.Time.GetTimestamp(), written);
        Measure(seconds);
        return true;
    }

    /// <summary>Measures the load of all regions of this store, so that a new leader knows it.</summary>
    public void Measure(double seconds)
    {
        var measured = new Dictionary<ulong, (RegionLoad.Measured, long)>();
        foreach (var group in host.Groups.List())
        {
            if (regions.Machines.Find(group.Id) is { } machine)
            {
                var load = machine.TakeLoad();
                measured[RegionNumber.Of(group.Id)] = (load, load.PerSecond(seconds));
            }
        }

        _measured = measured;
    }

    /// <summary>Returns a region as this store sees it now; null if it has no replica.</summary>
    public PresentRegion? Find(ulong region, byte[]? middleKey = null)
    {
        var group = RegionNumber.ToGroup(region);
        if (host.ReplicaOf(group) is not { } found)
        {
            return null;
        }

        if (RegionNumber.IsQueue(region))
        {
            var status = found.Status;
            return new PresentRegion
            {
                Region = region,
                Store = host.Self.Value,
                Members = status.Configuration,
                HasUncommittedMembers = !status.IsConfigurationCommitted,
                IsConnected = IsConnected,
                Range = null,
                Bytes = queue?.SizeOf(group) ?? 0,
            };
        }

        return regions.Machines.Find(group) is { } machine && machine.Report is var report
            ? new PresentRegion
            {
                Region = region,
                Store = host.Self.Value,
                Members = found.Status.Configuration,
                Range = report.Range,
                Bytes = SizeOf(group, report.Range),
                MiddleKey = middleKey is null ? default(ReadOnlyMemory<byte>?) : middleKey,
                HasOpenMove = report.Move is not null,
                IsConnected = IsConnected,
            }
            : null;
    }

    /// <summary>
    /// Returns the key that divides a region in halves, with the keys that it has already moved to the target of its
    /// split; null if it is unknown.
    /// </summary>
    public byte[]? FindMiddle(GroupId source, GroupId target)
    {
        if (regions.Machines.Find(source)?.Report.Range is not { } kept)
        {
            return null;
        }

        if (regions.Machines.Find(target)?.Report.Range is not { } moved || !kept.IsFollowedBy(moved))
        {
            return RangeMiddle.Find(kept, part => SizeOf(source, part));
        }

        return RangeMiddle.Find(kept.Join(moved), part => SizeIn(source, kept, part) + SizeIn(target, moved, part));

        long SizeIn(GroupId group, KeyRange range, KeyRange part) =>
            part.Overlaps(range) ? SizeOf(group, part.Within(range)) : 0;
    }

    /// <summary>
    /// Returns the report that the placement group needs now; null if it knows everything.
    /// </summary>
    /// <param name="state">What it knows.</param>
    /// <param name="led">The regions that this store leads.</param>
    /// <param name="isRegular">Whether the report may contain changed measurements.</param>
    public Report? Next(PlacementState state, IReadOnlyCollection<ulong> led, bool isRegular)
    {
        var store = DescribeStore(state);
        var known = state.Stores.GetValueOrDefault(store.Store)?.Report;
        var changed = new List<ReportedRegion>();
        foreach (var region in led)
        {
            var before = state.Regions.GetValueOrDefault(region) is { Rescuer: 0 } placed ? placed.Report : null;
            if (Describe(region, state, isMeasured: isRegular) is { } report
                && (isRegular ? report.IsWorthReporting(before) : report.HasOtherPlace(before)))
            {
                changed.Add(isRegular ? report : Describe(region, state, isMeasured: true) ?? report);
            }
        }

        var isNew = known is null || !string.Equals(known.Incarnation, store.Incarnation, StringComparison.Ordinal)
            || !string.Equals(known.Problem, store.Problem, StringComparison.Ordinal)
            || known.HasKafkaAddress != store.HasKafkaAddress
            || (state.HasQueue && DiskSpace.IsNearlyFull(known) != DiskSpace.IsNearlyFull(store));
        return changed.Count > 0 || isNew || (isRegular && store.IsWorthReporting(known))
            ? new Report { Store = store, Regions = [.. changed] }
            : null;
    }

    private bool IsConnected(ulong store) => host.Transport?.IsConnected(new StoreId(store)) != false;

    private ReportedRegion? Describe(ulong region, PlacementState state, bool isMeasured)
    {
        var group = RegionNumber.ToGroup(region);
        if (host.ReplicaOf(group) is not { } found)
        {
            return null;
        }

        if (regions.Machines.Find(group) is not { } machine)
        {
            return RegionNumber.IsQueue(region) ? DescribeQueueRegion(found, state) : null;
        }

        var (status, report) = (found.Status, machine.Report);
        var members = MemberStores.Of(status.Configuration, state);
        var measured = _measured.GetValueOrDefault(region);
        return new ReportedRegion
        {
            Region = region,
            Term = status.Term,
            Version = report.Version,
            Keys = KeyBounds.Of(report.Range),
            Leader = host.Self.Value,
            Voters = members.Voters,
            Learners = members.Learners,
            Bytes = isMeasured ? SizeOf(group, report.Range) : 0,
            RequestsPerSecond = measured.PerSecond,
            MedianKey = measured.Load.MedianKey,
            IsMedianKeyHot = measured.Load.IsMedianKeyHot,
            GrowsAtEnd = isMeasured && IsNearEnd(group, report.Range, machine.AscendingKey),
            MoveTarget = report.Move is { } move ? RegionNumber.Of(move.Target) : 0,
        };
    }

    private ReportedRegion? DescribeQueueRegion(IRaftGroup group, PlacementState state)
    {
        // The voters of a configuration that is joint or not committed could let the region get partitions too early.
        var status = group.Status;
        if (status.Configuration.IsJoint || !status.IsConfigurationCommitted)
        {
            return null;
        }

        // A leader without a majority still leads for a while. Its report would count as that of the continued group.
        if (state.Regions.GetValueOrDefault(RegionNumber.Of(group.Id))?.Rescuer > 0
            && host.StatusOf(RegionNumber.Placement) is { } placement
            && RegionMajority.IsLost(status.Configuration, placement.Configuration))
        {
            return null;
        }

        var members = MemberStores.Of(status.Configuration, state);
        return new ReportedRegion
        {
            Region = RegionNumber.Of(group.Id),
            Term = status.Term,
            Version = status.Configuration.RecoveryGeneration,
            Leader = host.Self.Value,
            Voters = members.Voters,
            Learners = members.Learners,
            Bytes = queue?.SizeOf(group.Id) ?? 0,
        };
    }

    // An import also writes ascending keys, but may do so before the end. A split there would not relieve the region.
    private bool IsNearEnd(GroupId group, KeyRange? range, byte[]? key) =>
        key is not null && range is { } keys && keys.Contains(key)
        && SizeOf(group, keys.IsUnbounded ? KeyRange.From(key) : KeyRange.Between(key, keys.End))
            <= options.Placement.SplitBytes / 16;

    // Keys that have left the range count until a compaction, so they are excluded.
    private long SizeOf(GroupId group, KeyRange? range) =>
        range is { } keys ? regions.Database.EstimateBytes(new RegionKeys(group).Range(keys)) : 0;

    private ReportedStore DescribeStore(PlacementState state)
    {
        var disk = options.ReadUsage(regions.Database.DataPath);
        return new ReportedStore
        {
            Store = host.Self.Value,
            Incarnation = host.Store.Identity.Incarnation.ToString(),
            Name = options.StoreName,
            Zone = options.Zone,
            Problem = regions.Problem,
            HasKafkaAddress = state.HasQueue ? queue?.HasKafkaAddress == true : null,
            TotalBytes = disk.TotalBytes,

            // The leaders of queue regions refuse messages by this number, so it is the one by which this store does.
            FreeBytes = state.HasQueue && regions.Space.FreePart is { } part
                ? (long)(part * disk.TotalBytes)
                : disk.FreeBytes,
            Release = typeof(RegionReporter).Assembly.GetName().Version?.ToString(3) ?? string.Empty,
        };
    }
}
