using System.Globalization;
using Sampan.Composition;
using Sampan.Etcd;
using Sampan.Grpc;
using Sampan.Io;
using Sampan.Server.Parts;
using Sampan.Server.Stores;
using Sampan.Transport;

namespace Sampan.Server.Endpoints;

/// <summary>The metrics of a member and its parts. They have etcd's names where they mean the same.</summary>
internal sealed class ServerMetrics(
    ServerMember member, IReadOnlyList<GrpcServiceDefinition> services, PeerRoundTrips roundTrips)
{
    private readonly StoreEvents _events = member.Core.Host.Events;
    private readonly EtcdServiceOptions _limits = member.Etcd.Options;
    private readonly double _startedAt = member.Core.Time.GetUtcNow().ToUnixTimeMilliseconds() / 1000.0;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private long _healthSuccesses;
    private long _healthFailures;

    /// <summary>Counts an answer to <c>/health</c>.</summary>
    public void CountHealth(bool isHealthy)
    {
        lock (_gate)
        {
            _healthSuccesses += isHealthy ? 1 : 0;
            _healthFailures += isHealthy ? 0 : 1;
        }
    }

    /// <summary>Returns all metrics in the format of Prometheus.</summary>
    public async Task<string> WriteAsync(CancellationToken cancellation)
    {
        var text = new MetricsText();
        await WriteAsync(text, cancellation).ConfigureAwait(false);
        return text.ToString();
    }

    /// <summary>Writes all metrics with their current values.</summary>
    public async Task WriteAsync(MetricsText text, CancellationToken cancellation)
    {
        foreach (var part in member.Parts)
        {
            await part.WriteMetricsAsync(text, cancellation).ConfigureAwait(false);
        }

        member.Core.Cluster.Problems.Write(text);
        AddStore(text);
        AddPeers(text);
        AddCalls(text);
        AddProcess(text);
    }

    private void AddStore(MetricsText text)
    {
        text.Family("etcd_cluster_version", "The version of etcd that the cluster reports.", "gauge");
        text.Sample("etcd_cluster_version", 1, ("cluster_version", EtcdServiceOptions.EtcdVersion));
        text.Gauge("etcd_server_quota_backend_bytes", "The quota of data in bytes.", _limits.QuotaBytes);
        text.Counter("etcd_server_leader_changes_seen_total", "Leaders seen.", _events.LeaderChanges);
        text.Histogram(
            "etcd_disk_wal_fsync_duration_seconds", "Duration of log syncs.", member.Core.Syncs);
        text.Histogram(
            "etcd_disk_backend_commit_duration_seconds",
            "Duration of syncs of snapshots and other files that are not the log.",
            member.Core.DataSyncs);
        text.Family("etcd_server_id", "This member's id.", "gauge");
        text.Sample("etcd_server_id", 1, ("server_id", IdOf(_limits.MemberId)));
        text.Family("etcd_server_version", "The version of etcd that the API reports.", "gauge");
        text.Sample("etcd_server_version", 1, ("server_version", EtcdServiceOptions.EtcdVersion));
        text.Family("sampan_version", "The version of Sampan.", "gauge");
        text.Sample("sampan_version", 1, ("sampan_version", ProductVersion.Text));
        text.Counter(
            "sampan_disk_damages_total",
            "Files with unexpected content or name that the store found at its start.",
            _events.Damages);
        text.Counter(
            "sampan_peers_refused_total", "Handshakes refused, by this member or by others.", _events.Refusals);
        text.Counter("sampan_peers_lost_total", "Connections to other members that ended.", _events.PeersLost);
        text.Counter(
            "sampan_messages_dropped_total",
            "Messages of other members that were dropped, because too many were waiting.",
            member.Core.Host.Store.GetLoad().DroppedMessages);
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

    private void AddPeers(MetricsText text)
    {
        var peers = member.Core.Host.Transport?.GetTraffic() ?? [];
        text.Family("etcd_network_active_peers", "Whether a connection to the member is open.", "gauge");
        foreach (var peer in peers)
        {
            text.Sample(
                "etcd_network_active_peers",
                peer.IsConnected ? 1 : 0,
                ("Local", IdOf(_limits.MemberId)),
                ("Remote", IdOf(peer.Store.Value)));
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
        foreach (var (store, times) in roundTrips.All)
        {
            var (counts, sum) = times.Read();
            text.Buckets(
                "etcd_network_peer_round_trip_time_seconds",
                times.BoundsSeconds,
                counts,
                sum,
                ("To", IdOf(store.Value)));
        }

        void AddPeers(string name, string help, string label, Func<PeerTraffic, long> valueOf)
        {
            text.Family(name, help, "counter");
            foreach (var peer in peers)
            {
                text.Sample(name, valueOf(peer), (label, IdOf(peer.Store.Value)));
            }
        }
    }

    private void AddCalls(MetricsText text)
    {
        var calls = services.SelectMany(service => service.CountCalls()).ToArray();
        text.Counter(
            "etcd_server_proposals_failed_total",
            "Writes without a result, because there was no leader or they timed out.",
            calls.Where(IsWrite).SelectMany(method => method.Ended).Where(ended => IsWithoutResult(ended.Key))
                .Sum(ended => ended.Value));
        text.Family("grpc_server_started_total", "Calls that started.", "counter");
        foreach (var method in calls)
        {
            text.Sample("grpc_server_started_total", method.Started, LabelsOf(method));
        }

        text.Family("grpc_server_handled_total", "Calls that ended, by status.", "counter");
        foreach (var method in calls)
        {
            foreach (var (code, count) in method.Ended)
            {
                text.Sample("grpc_server_handled_total", count, [("grpc_code", NameOf(code)), .. LabelsOf(method)]);
            }
        }

        text.Family("grpc_server_handling_seconds", "Duration of calls, for each method that was called.", "histogram");
        foreach (var method in calls.Where(method => method.Ended.Count > 0))
        {
            text.Buckets(
                "grpc_server_handling_seconds",
                GrpcMethodCalls.DurationBoundsSeconds,
                method.Durations,
                method.DurationSum.TotalSeconds,
                LabelsOf(method));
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

    private static string IdOf(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    // Go's names of the gRPC status codes, which etcd's labels use.
    private static string NameOf(GrpcStatusCode code) => code switch
    {
        GrpcStatusCode.Ok => "OK",
        GrpcStatusCode.Cancelled => "Canceled",
        _ => code.ToString(),
    };

    private static (string, string)[] LabelsOf(GrpcMethodCalls method) =>
        [("grpc_method", method.Method), ("grpc_service", method.Service), ("grpc_type", method.Kind)];
}
