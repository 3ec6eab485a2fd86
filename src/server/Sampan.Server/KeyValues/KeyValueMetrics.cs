using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions;

namespace Sampan.Server.KeyValues;

/// <summary>The metrics of the key-value store's requests, availability and disk. Any thread.</summary>
internal sealed class KeyValueMetrics
{
    private const string Requests = "sampan_regions_requests_total";
    private const string Failures = "sampan_regions_request_failures_total";
    private const string Durations = "sampan_regions_request_duration_seconds";

    private static readonly string[] _kinds = ["read", "write"];

    private readonly RegionStore _store;
    private readonly IGroupDirectory _groups;
    private readonly DurationHistogram[] _durations = [.. _kinds.Select(_ => DurationHistogram.ForRoundTrips())];

    // Guards the failures.
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Kind, string Reason), long> _failures = [];

    /// <summary>Counts the requests of the channels that are opened from now on.</summary>
    public KeyValueMetrics(RegionStore store, IGroupDirectory groups)
    {
        (_store, _groups) = (store, groups);
        store.Measured = Count;
    }

    /// <summary>Writes the metrics with their current values.</summary>
    public void Write(MetricsText text)
    {
        AddRegions(text);
        var hasNoLeader = _groups.TryGet(RegionNumber.Placement, out var placement)
            && placement.Status.Leader == ReplicaId.None;
        text.Gauge(
            "sampan_placement_has_leader", "0 while the placement group has no known leader.", hasNoLeader ? 0 : 1);
        text.Gauge(
            "sampan_regions_unavailable",
            "Regions of the cluster that have keys or messages, and no majority.",
            _store.Replicas.CountUnavailable());
        text.Gauge(
            "sampan_regions_disk_free_ratio",
            "Free part of the disk; 1 until the key-value store is used. Below 0.05, only deletions are accepted.",
            _store.Space.FreePart ?? 1);

        text.Counter(
            "sampan_regions_conflicts_total",
            "Attempts of writes that had to wait for a key of another write.",
            _store.Machines.CountConflicts());

        // Failures are read first, so that they never exceed the requests.
        text.Family(Failures, "Requests to regions that failed.", "counter");
        lock (_gate)
        {
            foreach (var key in _kinds.SelectMany(kind => RegionRequest.Failures.Select(reason => (kind, reason))))
            {
                text.Sample(
                    Failures, _failures.GetValueOrDefault(key), ("kind", key.kind), ("reason", key.reason));
            }
        }

        var all = _kinds.Zip(_durations, (kind, times) => (Label: ("kind", kind), Times: times.Read())).ToArray();
        text.Family(Requests, "Requests of clients to regions, including retries.", "counter");
        foreach (var (label, times) in all)
        {
            text.Sample(Requests, times.Counts.Sum(), label);
        }

        text.Family(Durations, "Duration of requests to regions.", "histogram");
        foreach (var (label, times) in all)
        {
            text.Buckets(Durations, _durations[0].BoundsSeconds, times.Counts, times.SumSeconds, label);
        }
    }

    private void AddRegions(MetricsText text)
    {
        var regions = _groups.List().Where(group => RegionNumber.Of(group.Id) > 0).ToArray();
        text.Gauge("sampan_regions", "Regions of keys and messages that this member has.", regions.Length);
        text.Gauge(
            "sampan_regions_led", "Regions that this member leads.", regions.Count(region => region.Status.IsLeader));

        // From the last reports of the regions that this member leads, so the sum of all members is the cluster's.
        var state = _store.Replicas.State;
        var led = regions.Where(region => region.Status.IsLeader)
            .Select(region => state.Regions.GetValueOrDefault(RegionNumber.Of(region.Id))).ToArray();
        text.Gauge("sampan_regions_led_bytes", "Their estimated size.", led.Sum(one => one?.Report?.Bytes ?? 0));
        text.Gauge(
            "sampan_regions_led_requests_per_second",
            "Their reads and writes.",
            led.Sum(one => one?.Report?.RequestsPerSecond ?? 0));
        text.Gauge(
            "sampan_regions_led_changing", "Those that split, merge or move.", led.Count(one => one?.Goal is not null));
        text.Gauge("sampan_regions_warnings", "Warnings that `sampan region list` shows.", state.Warnings.Length);
    }

    private void Count(RegionRequest request)
    {
        _durations[request.IsWrite ? 1 : 0].Add(request.Duration);
        if (request.Failure is { } reason)
        {
            lock (_gate)
            {
                _failures[(request.Kind, reason)] = _failures.GetValueOrDefault((request.Kind, reason)) + 1;
            }
        }
    }
}
