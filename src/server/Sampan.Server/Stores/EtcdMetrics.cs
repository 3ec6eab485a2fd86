using Google.Protobuf;
using Sampan.Etcd;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Users;
using Sampan.Grpc;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Server.Parts;

namespace Sampan.Server.Stores;

/// <summary>The metrics of the etcd keys and their group. They have etcd's names where they mean the same.</summary>
internal sealed class EtcdMetrics(MemberCore member, EtcdObservers etcd)
{
    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(1);

    /// <summary>Writes the metrics with their current values.</summary>
    public async Task WriteAsync(MetricsText text, CancellationToken cancellation)
    {
        if (member.Host.ReplicaOf(EtcdGroup.Id) is { } group)
        {
            AddStatus(text, group.Status);
            var dataBytes = await AddDataAsync(text, group, cancellation).ConfigureAwait(false);
            AddRefusals(text, group.Status.IsOutOfSpace, dataBytes);
        }

        var changes = etcd.Changes.Read();
        text.Counter("etcd_mvcc_put_total", "Keys written.", changes.Puts);
        text.Counter("etcd_mvcc_delete_total", "Keys deleted.", changes.Deletes);
        AddLeases(text);
        AddWatches(text);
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
        using var limit = new CancellationTokenSource(_timeLimit, member.Time);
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
            ("regions_disk", member.Regions.Space.Refusal is not null),
            ("quota", dataBytes is { } bytes && etcd.Quota.IsActive(bytes, member.Services.QuotaBytes)),
            ("memory", etcd.Memory.IsActive),
            ("alarm_nospace", etcd.Alarms.Has(AlarmType.Nospace)),
        ];
        text.Gauge(
            "sampan_nospace",
            "1 while writes are refused for lack of space.",
            shortages.Any(shortage => shortage.IsActive) ? 1 : 0);
        text.Family("sampan_writes_refused", "1 while writes are refused for this reason.", "gauge");
        foreach (var (reason, isActive) in shortages.Append(("alarm_corrupt", etcd.Alarms.Has(AlarmType.Corrupt))))
        {
            text.Sample("sampan_writes_refused", isActive ? 1 : 0, ("reason", reason));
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

    private void AddLeases(MetricsText text)
    {
        var counts = etcd.Leases.Counts;
        text.Gauge("sampan_leases", "Leases.", counts.Current);
        text.Counter("etcd_debugging_lease_granted_total", "Granted leases.", counts.Granted);
        text.Counter("etcd_debugging_lease_renewed_total", "Renewals of leases.", counts.Renewed);
        text.Counter("etcd_debugging_lease_revoked_total", "Leases that ended.", counts.Ended);
        text.Counter("etcd_debugging_server_lease_expired_total", "Leases that expired.", counts.Expired);
    }

    private void AddWatches(MetricsText text)
    {
        var counts = etcd.Watches.GetCounts();
        text.Gauge("etcd_debugging_mvcc_watch_stream_total", "Open watch streams.", counts.Streams);
        text.Gauge("etcd_debugging_mvcc_watcher_total", "Watchers.", counts.Watchers);
        text.Gauge(
            "etcd_debugging_mvcc_slow_watcher_total", "Watchers that have not got all events.", counts.SlowWatchers);
        text.Counter("etcd_debugging_mvcc_events_total", "Events sent to watchers.", counts.Events);
    }
}
