using System.Globalization;
using Google.Protobuf;
using Sampan.Composition;
using Sampan.Etcd;
using Sampan.Etcd.Keys;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Maintenance;
using Sampan.Etcd.Runtime.Leases;
using Sampan.Etcd.Runtime.Watches;
using Sampan.Grpc;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Protocol.Etcd;
using Sampan.Server.Queue;
using Sampan.Server.Stores;
using Sampan.Store;
using Sampan.Transport;

namespace Sampan.Server.Endpoints;

/// <summary>The metrics of the store. They have etcd's names where they mean the same.</summary>
internal sealed class ServerMetrics
{
    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(1);

    private readonly IGroupDirectory _groups;
    private readonly StoreEvents _events;
    private readonly DurationHistogram _syncs;
    private readonly EtcdServiceOptions _limits;
    private readonly IReadOnlyList<GrpcServiceDefinition> _services;
    private readonly TimeProvider _time;
    private readonly double _startedAt;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private long _healthSuccesses;
    private long _healthFailures;

    /// <summary>Creates the metrics of this store.</summary>
    public ServerMetrics(
        IGroupDirectory groups,
        StoreEvents events,
        DurationHistogram syncs,
        EtcdServiceOptions limits,
        IReadOnlyList<GrpcServiceDefinition> services,
        TimeProvider time)
    {
        _groups = groups;
        _events = events;
        _syncs = syncs;
        _limits = limits;
        _services = services;
        _time = time;
        _startedAt = time.GetUtcNow().ToUnixTimeMilliseconds() / 1000.0;
    }

    /// <summary>The connections to other members. If null, their metrics are left out.</summary>
    public PeerTransport? Peers { get; init; }

    /// <summary>The store. If null, the number of dropped messages is left out.</summary>
    public BuiltStore? Store { get; init; }

    /// <summary>The round-trip times to other members. If null, they are left out.</summary>
    public PeerRoundTrips? RoundTrips { get; init; }

    /// <summary>The durations of syncs of files other than the log. If null, they are left out.</summary>
    public DurationHistogram? DataSyncs { get; init; }

    /// <summary>The alarm of the quota.</summary>
    public QuotaAlarm Quota { get; init; } = new();

    /// <summary>The alarm for lack of memory.</summary>
    public MemoryAlarm Memory { get; init; } = new();

    /// <summary>The alarms that requests have activated.</summary>
    public ActivatedAlarms Alarms { get; init; } = new();

    /// <summary>The leases. If null, their metrics are left out.</summary>
    public LeaseClock? Leases { get; init; }

    /// <summary>The watches. If null, their metrics are left out.</summary>
    public EtcdWatches? Watches { get; init; }

    /// <summary>The numbers of written and deleted keys. If null, they are left out.</summary>
    public ChangeCounts? Changes { get; init; }

    /// <summary>The certificates. If null, their metrics are left out.</summary>
    public CertificateWarnings? Certificates { get; init; }

    /// <summary>Counts an answer to <c>/health</c>.</summary>
    public void CountHealth(bool isHealthy)
    {
        lock (_gate)
        {
            _healthSuccesses += isHealthy ? 1 : 0;
            _healthFailures += isHealthy ? 0 : 1;
        }
    }

    /// <summary>The regions of the key-value store.</summary>
    public Regions.RegionStore? Regions { get; init; }

    /// <summary>The requests of the key-value store. If null, they are left out.</summary>
    public KeyValues.KeyValueMetrics? KeyValues { get; init; }

    /// <summary>The requests of Kafka clients. If null, they are left out.</summary>
    public KafkaMetrics? Kafka { get; init; }

    /// <summary>The topics and consumer groups. If null, they are left out.</summary>
    public QueueMetrics? Queue { get; init; }

    /// <summary>The problems of the cluster. If null, they are left out.</summary>
    public Health.ProblemList? Problems { get; init; }

    /// <summary>The check and the repair of files. If null, they are left out.</summary>
    public Damage.DamageHosting? Damage { get; init; }

    /// <summary>Writes all metrics with their current values.</summary>
    public async Task<string> WriteAsync(CancellationToken cancellation)
    {
        var text = new MetricsText();
        if (_groups.TryGet(EtcdGroup.Id, out var group))
        {
            AddStatus(text, group.Status);
            var dataBytes = await AddDataAsync(text, group, cancellation).ConfigureAwait(false);
            AddRefusals(text, group.Status.IsOutOfSpace, dataBytes);
        }

        AddStore(text);
        Problems?.Write(text);
        Damage?.Write(text);
        AddRegions(text);
        KeyValues?.Write(text);
        Kafka?.Write(text);
        if (Queue is not null)
        {
            await Queue.WriteAsync(text, cancellation).ConfigureAwait(false);
        }

        AddPeers(text);
        AddCertificates(text);
        AddLeases(text);
        AddWatches(text);
        AddCalls(text);
        AddProcess(text);
        return text.ToString();
    }

    private static void AddStatus(MetricsText text, GroupStatus status)
    {
        text.Gauge(
            "etcd_server_has_leader", "Whether a leader is known.", status.Leader == ReplicaId.None ? 0 : 1);
        text.Gauge("etcd_server_is_leader", "Whether this member leads.", status.IsLeader ? 1 : 0);
        text.Gauge(
            "etcd_server_is_learner",
            "Whether this member is a learner.",
            status.Configuration.IsLearner(status.Replica) ? 1 : 0);
        // These are gauges in etcd too, although their names end in _total.
        text.Gauge("etcd_server_proposals_committed_total", "The commit index.", status.CommitIndex);
        text.Gauge("etcd_server_proposals_applied_total", "The applied index.", status.AppliedIndex);
        text.Gauge(
            "etcd_server_proposals_pending",
            "Entries of this member's log that are not committed.",
            status.LastIndex - Math.Min(status.LastIndex, status.CommitIndex));
        text.Gauge("sampan_raft_term", "The term.", status.Term);
        text.Gauge("sampan_log_first_index", "First index of the log.", status.FirstIndex);
        text.Gauge("sampan_log_last_index", "Last index of the log.", status.LastIndex);
        text.Gauge(
            "sampan_group_failed", "1 if the group has failed on this store.", status.Failure is null ? 0 : 1);
    }

    // Returns the size of the data; null if it is unknown.
    private async Task<long?> AddDataAsync(MetricsText text, IRaftGroup group, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(_timeLimit, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            var read = await group.ReadAsync(
                EtcdCodec.Encode(EtcdQueryKind.Status, []), ReadConsistency.Local, linked.Token).ConfigureAwait(false);
            EtcdCodec.Decode(read.Answer, out var bytes);
            var own = StatusResponse.Parser.ParseFrom(bytes.Span);
            // Dashboards divide by the size; etcd never reports 0.
            text.Gauge("etcd_mvcc_db_total_size_in_bytes", "Bytes of data.", Math.Max(own.DbSize, 1));
            text.Gauge(
                "etcd_mvcc_db_total_size_in_use_in_bytes", "Bytes of data in use.", Math.Max(own.DbSizeInUse, 1));
            text.Gauge("etcd_debugging_mvcc_current_revision", "The revision.", own.Header.Revision);
            text.Gauge(
                "etcd_debugging_mvcc_keys_total",
                "Keys.",
                await CountKeysAsync(group, linked.Token).ConfigureAwait(false));
            return own.DbSize;
        }
        catch (RaftException)
        {
            // A store without usable state has no sizes. Other metrics show that it failed.
        }
        catch (OperationCanceledException)
        {
            // A store that does not answer in time has no sizes either.
        }

        return null;
    }

    private void AddRefusals(MetricsText text, bool isDiskFull, long? dataBytes)
    {
        (string Reason, bool IsActive)[] shortages =
        [
            ("disk", isDiskFull),
            ("regions_disk", Regions?.Space.Refusal is not null),
            ("quota", dataBytes is { } bytes && Quota.IsActive(bytes, _limits.QuotaBytes)),
            ("memory", Memory.IsActive),
            ("alarm_nospace", Alarms.Has(AlarmType.Nospace)),
        ];
        text.Gauge(
            "sampan_nospace",
            "1 while writes are refused for lack of space.",
            shortages.Any(shortage => shortage.IsActive) ? 1 : 0);
        text.Family("sampan_writes_refused", "1 while writes are refused for this reason.", "gauge");
        foreach (var (reason, isActive) in shortages.Append(("alarm_corrupt", Alarms.Has(AlarmType.Corrupt))))
        {
            text.Sample("sampan_writes_refused", $"{{reason=\"{reason}\"}}", isActive ? 1 : 0);
        }
    }

    // While authentication is enabled, the server needs a user too.
    private static async ValueTask<long> CountKeysAsync(IRaftGroup group, CancellationToken cancellation)
    {
        var all = ByteString.CopyFrom(0);
        var request = new RangeRequest { Key = all, RangeEnd = all, CountOnly = true };
        var query = new Caller(AuthState.Root, Caller.ByCertificate).Wrap(
            (byte)EtcdQueryKind.ByCaller, EtcdCodec.Encode(EtcdQueryKind.Range, request.ToByteArray()));
        var read = await group.ReadAsync(query, ReadConsistency.Local, cancellation).ConfigureAwait(false);
        EtcdCodec.Decode(read.Answer, out var bytes);
        return RangeResponse.Parser.ParseFrom(bytes.Span).Count;
    }

    private void AddStore(MetricsText text)
    {
        if (Changes?.Read() is { } changes)
        {
            text.Counter("etcd_mvcc_put_total", "Keys written.", changes.Puts);
            text.Counter("etcd_mvcc_delete_total", "Keys deleted.", changes.Deletes);
        }

        text.Family("etcd_cluster_version", "The version of etcd that the cluster reports.", "gauge");
        text.Sample("etcd_cluster_version", $"{{cluster_version=\"{EtcdServiceOptions.EtcdVersion}\"}}", 1);
        text.Gauge("etcd_server_quota_backend_bytes", "The quota of data in bytes.", _limits.QuotaBytes);
        text.Counter("etcd_server_leader_changes_seen_total", "Leaders seen.", _events.LeaderChanges);
        text.Histogram(
            "etcd_disk_wal_fsync_duration_seconds", "Duration of log syncs.", _syncs);
        if (DataSyncs is not null)
        {
            text.Histogram(
                "etcd_disk_backend_commit_duration_seconds",
                "Duration of syncs of snapshots and other files that are not the log.",
                DataSyncs);
        }

        text.Family("etcd_server_id", "This member's id.", "gauge");
        text.Sample("etcd_server_id", $"{{server_id=\"{IdOf(_limits.MemberId)}\"}}", 1);
        text.Family("etcd_server_version", "The version of etcd that the API reports.", "gauge");
        text.Sample("etcd_server_version", $"{{server_version=\"{EtcdServiceOptions.EtcdVersion}\"}}", 1);
        text.Family("sampan_version", "The version of Sampan.", "gauge");
        text.Sample("sampan_version", $"{{sampan_version=\"{ProductVersion.Text}\"}}", 1);
        text.Counter(
            "sampan_disk_damages_total",
            "Files with unexpected content or name that the store found at its start.",
            _events.Damages);
        text.Counter(
            "sampan_peers_refused_total", "Handshakes refused, by this member or by others.", _events.Refusals);
        text.Counter("sampan_peers_lost_total", "Connections to other members that ended.", _events.PeersLost);
        if (Store is not null)
        {
            text.Counter(
                "sampan_messages_dropped_total",
                "Messages of other members that were dropped, because too many were waiting.",
                Store.GetLoad().DroppedMessages);
        }

        text.Counter(
            "sampan_slow_calls_total", "Calls of workers that took longer than half a heartbeat.", _events.SlowCalls);
        text.Counter(
            "etcd_server_slow_apply_total",
            "Calls that applied writes and took longer than half a heartbeat.",
            _events.SlowApplies);
        lock (_gate)
        {
            text.Counter("etcd_server_health_success", "Answers of /health that it is healthy.", _healthSuccesses);
            text.Counter("etcd_server_health_failures", "Answers of /health that it is not.", _healthFailures);
        }

        text.Gauge("sampan_failed", "1 if the store has failed.", _events.Failure.IsCompleted ? 1 : 0);
    }

    private void AddRegions(MetricsText text)
    {
        var regions = _groups.List().Where(group => RegionNumber.Of(group.Id) > 0).ToArray();
        text.Gauge("sampan_regions", "Regions of keys and messages that this member has.", regions.Length);
        text.Gauge(
            "sampan_regions_led", "Regions that this member leads.", regions.Count(region => region.Status.IsLeader));

        // From the last reports of the regions that this member leads, so the sum of all members is the cluster's.
        var state = Regions?.Replicas.State ?? new PlacementState();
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

    private void AddPeers(MetricsText text)
    {
        var peers = Peers?.GetTraffic() ?? [];
        text.Family("etcd_network_active_peers", "Whether a connection to the member is open.", "gauge");
        foreach (var peer in peers)
        {
            text.Sample(
                "etcd_network_active_peers",
                $"{{Local=\"{IdOf(_limits.MemberId)}\",Remote=\"{IdOf(peer.Store.Value)}\"}}",
                peer.IsConnected ? 1 : 0);
        }

        AddPeers("etcd_network_peer_sent_bytes_total", "Bytes sent to the member.", "To", peer => peer.SentBytes);
        AddPeers(
            "etcd_network_peer_received_bytes_total",
            "Bytes received from the member.",
            "From",
            peer => peer.ReceivedBytes);
        AddPeers(
            "etcd_network_peer_sent_failures_total",
            "Messages to the member that could not be sent.",
            "To",
            peer => peer.SendFailures);
        text.Family(
            "etcd_network_peer_round_trip_time_seconds",
            "Round-trip time of the network to the member, sampled every 5 s.",
            "histogram");
        foreach (var (store, times) in RoundTrips?.All ?? [])
        {
            var (counts, sum) = times.Read();
            text.Buckets(
                "etcd_network_peer_round_trip_time_seconds",
                $"To=\"{IdOf(store.Value)}\"",
                times.BoundsSeconds,
                counts,
                sum);
        }

        void AddPeers(string name, string help, string label, Func<PeerTraffic, long> valueOf)
        {
            text.Family(name, help, "counter");
            foreach (var peer in peers)
            {
                text.Sample(name, $"{{{label}=\"{IdOf(peer.Store.Value)}\"}}", valueOf(peer));
            }
        }
    }

    private void AddCertificates(MetricsText text)
    {
        const string Name = "sampan_certificate_expiry_timestamp_seconds";
        text.Family(Name, "When the certificate of this member expires.", "gauge");
        foreach (var (whose, end) in Certificates?.Ends ?? [])
        {
            text.Sample(Name, $"{{for=\"{whose}\"}}", end.ToUnixTimeSeconds());
        }
    }

    private void AddLeases(MetricsText text)
    {
        if (Leases?.Counts is not { } counts)
        {
            return;
        }

        text.Gauge("sampan_leases", "Leases.", counts.Current);
        text.Counter("etcd_debugging_lease_granted_total", "Granted leases.", counts.Granted);
        text.Counter("etcd_debugging_lease_renewed_total", "Renewals of leases.", counts.Renewed);
        text.Counter("etcd_debugging_lease_revoked_total", "Leases that ended.", counts.Ended);
        text.Counter("etcd_debugging_server_lease_expired_total", "Leases that expired.", counts.Expired);
    }

    private void AddWatches(MetricsText text)
    {
        if (Watches?.GetCounts() is not { } counts)
        {
            return;
        }

        text.Gauge("etcd_debugging_mvcc_watch_stream_total", "Open watch streams.", counts.Streams);
        text.Gauge("etcd_debugging_mvcc_watcher_total", "Watchers.", counts.Watchers);
        text.Gauge(
            "etcd_debugging_mvcc_slow_watcher_total", "Watchers that have not got all events.", counts.SlowWatchers);
        text.Counter("etcd_debugging_mvcc_events_total", "Events sent to watchers.", counts.Events);
    }

    private void AddCalls(MetricsText text)
    {
        var calls = _services.SelectMany(service => service.CountCalls()).ToArray();
        text.Counter(
            "etcd_server_proposals_failed_total",
            "Writes without a result, because there was no leader or they timed out.",
            calls.Where(IsWrite).SelectMany(method => method.Ended).Where(ended => IsWithoutResult(ended.Key))
                .Sum(ended => ended.Value));
        text.Family("grpc_server_started_total", "Calls that started.", "counter");
        foreach (var method in calls)
        {
            text.Sample("grpc_server_started_total", $"{{{LabelsOf(method)}}}", method.Started);
        }

        text.Family("grpc_server_handled_total", "Calls that ended, by status.", "counter");
        foreach (var method in calls)
        {
            foreach (var (code, count) in method.Ended)
            {
                text.Sample(
                    "grpc_server_handled_total", $"{{grpc_code=\"{NameOf(code)}\",{LabelsOf(method)}}}", count);
            }
        }

        text.Family("grpc_server_handling_seconds", "Duration of calls, for each method that was called.", "histogram");
        foreach (var method in calls.Where(method => method.Ended.Count > 0))
        {
            text.Buckets(
                "grpc_server_handling_seconds",
                LabelsOf(method),
                GrpcMethodCalls.DurationBoundsSeconds,
                method.Durations,
                method.DurationSum.TotalSeconds);
        }

        text.Counter(
            "etcd_network_client_grpc_received_bytes_total",
            "Bytes of messages from gRPC clients.",
            calls.Sum(method => method.ReceivedBytes));
        text.Counter(
            "etcd_network_client_grpc_sent_bytes_total",
            "Bytes of messages to gRPC clients.",
            calls.Sum(method => method.SentBytes));
    }

    private void AddProcess(MetricsText text)
    {
        var (openFiles, openFilesMax) = (OpenFiles.Count(), OpenFiles.GetLimit());
        text.Gauge("process_open_fds", "Open file descriptors.", openFiles);
        text.Gauge("process_max_fds", "Limit of open file descriptors.", openFilesMax);
        text.Gauge("os_fd_used", "Open file descriptors.", openFiles);
        text.Gauge("os_fd_limit", "Limit of open file descriptors.", openFilesMax);
        text.Counter(
            "process_cpu_seconds_total", "Processor time.", Environment.CpuUsage.TotalTime.TotalSeconds);
        text.Gauge("process_resident_memory_bytes", "Resident memory.", Environment.WorkingSet);
        text.Gauge("process_start_time_seconds", "Start time of the server, in Unix time.", _startedAt);
        text.Gauge("sampan_gc_heap_bytes", "Managed memory.", GC.GetTotalMemory(forceFullCollection: false));
        text.Counter("sampan_gc_collections_total", "Full garbage collections.", GC.CollectionCount(2));
        text.Counter("sampan_gc_pause_seconds_total", "Time of GC pauses.", GC.GetTotalPauseDuration().TotalSeconds);
        text.Gauge("sampan_thread_pool_threads", "Threads of the thread pool.", ThreadPool.ThreadCount);
    }

    private static bool IsWrite(GrpcMethodCalls method) =>
        method.Method is "Put" or "DeleteRange" or "Txn" or "Compact";

    private static bool IsWithoutResult(GrpcStatusCode code) =>
        code is GrpcStatusCode.Unavailable or GrpcStatusCode.DeadlineExceeded;

    private static string IdOf(ulong member) => member.ToString("x", CultureInfo.InvariantCulture);

    // Go's names of the gRPC status codes, which etcd's labels use.
    private static string NameOf(GrpcStatusCode code) => code switch
    {
        GrpcStatusCode.Ok => "OK",
        GrpcStatusCode.Cancelled => "Canceled",
        _ => code.ToString(),
    };

    private static string LabelsOf(GrpcMethodCalls method) =>
        $"grpc_method=\"{method.Method}\",grpc_service=\"{method.Service}\",grpc_type=\"{method.Kind}\"";
}
