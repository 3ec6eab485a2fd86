using System.Diagnostics.Metrics;
using Sampan.MultiRaft;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Composition;

/// <summary>The instruments that are read when a listener asks for them.</summary>
internal static class StoreInstruments
{
    // With more groups, one series per group would cost more than it shows.
    private const int GroupTagsMax = 100;

    /// <summary>Adds the instruments of a store.</summary>
    public static void Add(Meter meter, SampanStore store, StoreEvents events)
    {
        meter.CreateObservableCounter(
            "sampan.leader.changes", () => events.LeaderChanges, "{change}", "Changes of leader that this store saw");
        meter.CreateObservableGauge("sampan.groups", () => Roles(store), "{group}", "Groups on this store, by role");
        meter.CreateObservableGauge(
            "sampan.group.lag", () => Lags(store), "{entry}", "Committed entries that are not applied on this store");
        meter.CreateObservableGauge(
            "sampan.state.problems",
            () => store.Guards.Problems.Count(),
            "{group}",
            "Groups whose state differs between stores, or cannot be saved exactly");
        meter.CreateObservableGauge("sampan.peers", () => Peers(store), "{store}", "Other stores, by connection");
        meter.CreateObservableGauge(
            "sampan.queue.utilization", () => Queues(store), "1", "How full a queue is; at 1, it refuses more");
        meter.CreateObservableCounter(
            "sampan.messages.dropped",
            () => store.Host.IsOpen ? store.Host.Store.GetLoad().DroppedMessages : 0,
            "{message}",
            "Messages of other stores that were dropped, because too many were waiting");
        meter.CreateObservableGauge("sampan.log.size", () => Sizes(store), "By", "Size of the log's files");
        meter.CreateObservableCounter(
            "sampan.snapshots", () => Snapshots(events), "{snapshot}", "Snapshots taken and transferred, by outcome");
    }

    /// <summary>Adds the duration of disk syncs, and returns the function that records one.</summary>
    public static Action<TimeSpan> AddSyncs(Meter meter)
    {
        var durations = meter.CreateHistogram<double>(
            "sampan.log.sync.duration", "s", "Time of a disk sync of the log, which each command waits for");
        return sync => durations.Record(sync.TotalSeconds);
    }

    private static IEnumerable<Measurement<int>> Roles(SampanStore store)
    {
        var roles = StatusOf(store).CountBy(status =>
            status.Failure is not null ? "stopped" : status.IsLeader ? "leader" : "follower");
        return [.. roles.Select(role => new Measurement<int>(role.Value, Tag("role", role.Key)))];
    }

    private static IEnumerable<Measurement<long>> Lags(SampanStore store)
    {
        var all = StatusOf(store);
        var lags = all.Select(status => (status.Group, Lag: (long)(status.CommitIndex - status.AppliedIndex)));
        return all.Count > GroupTagsMax
            ? [new Measurement<long>(lags.Max(one => one.Lag))]
            : [.. lags.Select(one => new Measurement<long>(one.Lag, Tag("group", one.Group.Value)))];
    }

    private static IEnumerable<Measurement<int>> Peers(SampanStore store)
    {
        var peers = store.Host.Transport?.GetTraffic() ?? [];
        var connected = peers.Count(peer => peer.IsConnected);
        return
        [
            new Measurement<int>(connected, Tag("state", "connected")),
            new Measurement<int>(peers.Count - connected, Tag("state", "not connected")),
        ];
    }

    private static IEnumerable<Measurement<double>> Queues(SampanStore store) =>
        (store.Host.IsOpen ? store.Host.Store.GetLoad() : (StoreLoad?)null) is not { } load ? [] :
    [
        new Measurement<double>(load.Requests, Tag("queue", "requests")),
        new Measurement<double>(load.Log, Tag("queue", "log")),
        new Measurement<double>(load.Apply, Tag("queue", "apply")),
        new Measurement<double>(
            (store.Host.Transport?.GetTraffic() ?? []).Select(peer => peer.QueueUsage).DefaultIfEmpty().Max(),
            Tag("queue", "peer")),
    ];

    private static IEnumerable<Measurement<long>> Sizes(SampanStore store) =>
        store.Host.IsOpen ? [new Measurement<long>(store.Host.Store.LogBytes)] : [];

    private static IEnumerable<Measurement<long>> Snapshots(StoreEvents events) =>
    [
        new Measurement<long>(events.CountOf(SnapshotEventKind.Taken), Tag("outcome", "taken")),
        new Measurement<long>(events.CountOf(SnapshotEventKind.Failed), Tag("outcome", "failed")),
        new Measurement<long>(events.CountOf(SnapshotEventKind.Sent), Tag("outcome", "sent")),
        new Measurement<long>(events.CountOf(SnapshotEventKind.Unsent), Tag("outcome", "unsent")),
        new Measurement<long>(events.CountOf(SnapshotEventKind.Received), Tag("outcome", "received")),
    ];

    private static List<GroupStatus> StatusOf(SampanStore store) =>
        [.. store.Host.Statuses];

    private static KeyValuePair<string, object?> Tag<TValue>(string name, TValue value) => new(name, value);
}
