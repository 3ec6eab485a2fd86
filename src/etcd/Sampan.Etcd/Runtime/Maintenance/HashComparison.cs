using Google.Protobuf;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Maintenance;
using Sampan.Etcd.Machine.Messages;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Runtime.Maintenance;

/// <summary>
/// Compares the data of this store with that of the other members at intervals. The leader begins: it reports the hash
/// of its keys at the current revision, and the other members report theirs of the same revision. Damaged memory or a
/// mistake in the program is found in this way. Any thread can report; one caller at a time checks.
/// </summary>
internal sealed class HashComparison : IHashObserver
{
    private readonly ulong _member;
    private readonly TimeSpan _interval;
    private readonly TimeSpan _requestTimeout;
    private readonly TimeProvider _time;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, HashReport> _reports = [];
    private long _revision;
    private long _begunAt;

    // The last report that this process has calculated. One from before a restart says nothing about the present data.
    private HashReport? _calculated;

    /// <summary>Creates it for a member. The first comparison begins after one interval.</summary>
    public HashComparison(ulong member, TimeSpan interval, TimeSpan requestTimeout, TimeProvider time)
    {
        _member = member;
        _interval = interval;
        _requestTimeout = requestTimeout;
        _time = time;
        _begunAt = time.GetTimestamp();
    }

    /// <summary>The interval at which every store must call <see cref="CheckAsync"/>.</summary>
    public static TimeSpan Interval { get; } = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public void OnReport(HashReport report)
    {
        lock (_gate)
        {
            if (report.Revision < _revision)
            {
                return;
            }

            // Each member reports a revision once. Otherwise, members that know different parts of the log could answer
            // each other without end.
            if (report.Revision > _revision)
            {
                _revision = report.Revision;
                _reports.Clear();
            }

            _reports[report.Member] = report;
            _begunAt = _time.GetTimestamp();
        }
    }

    /// <summary>
    /// Reports the hash of this store if it is due. Returns the difference as a sentence if the data of this store
    /// differs from that of a majority of the members; otherwise null.
    /// </summary>
    public async Task<string?> CheckAsync(IGroupDirectory groups, CancellationToken cancellation)
    {
        if (!groups.TryGet(EtcdGroup.Id, out var group) || group.Status is not { } status
            || status.Configuration.Voters.Length < 2)
        {
            return null;
        }

        if (NextRevision(status.IsLeader) is { } revision)
        {
            using var limit = new CancellationTokenSource(_requestTimeout, _time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
            if (await CalculateAsync(group, revision, linked.Token).ConfigureAwait(false) is { } report)
            {
                lock (_gate)
                {
                    _calculated = report;
                }

                await group.ProposeAsync(report.Encode(), linked.Token).ConfigureAwait(false);
            }
        }

        return Compare(status.Configuration);
    }

    private async ValueTask<HashReport?> CalculateAsync(
        IRaftGroup group, long revision, CancellationToken cancellation)
    {
        var request = EtcdCodec.Encode(
            EtcdQueryKind.HashKv, new HashKVRequest { Revision = revision }.ToByteArray());
        var read = await group.ReadAsync(request, ReadConsistency.Local, cancellation).ConfigureAwait(false);
        using var answer = (DeferredAnswer?)read.View;
        if (answer is null || EtcdCodec.Decode(answer.Read(), out var bytes) != EtcdError.None)
        {
            // The revision has been compacted meanwhile, or this store has not reached it yet.
            return null;
        }

        var response = HashKVResponse.Parser.ParseFrom(bytes.Span);
        return new HashReport(_member, response.HashRevision, response.CompactRevision, response.Hash);
    }

    // Returns the revision whose hash this store must report now: 0 for the current one, null for none.
    private long? NextRevision(bool isLeader)
    {
        lock (_gate)
        {
            return _revision > 0 && !_reports.ContainsKey(_member) ? _revision
                : isLeader && _time.GetElapsedTime(_begunAt) >= _interval ? 0
                : null;
        }
    }

    private static bool IsVoter(Configuration configuration, ulong id)
    {
        foreach (var member in configuration.Members)
        {
            if (member.Store.Value == id)
            {
                return configuration.IsVoter(member.Replica);
            }
        }

        return false;
    }

    private string? Compare(Configuration configuration)
    {
        lock (_gate)
        {
            if (!_reports.TryGetValue(_member, out var own) || own != _calculated)
            {
                return null;
            }

            var others = _reports.Values
                .Where(report => report.CompactRevision == own.CompactRevision && report.Hash != own.Hash
                    && IsVoter(configuration, report.Member))
                .GroupBy(report => report.Hash)
                .Select(same => same.Count())
                .DefaultIfEmpty()
                .Max();
            return others > configuration.Voters.Length / 2
                ? $"its keys at revision {_revision} differ from those of {others} other members"
                : null;
        }
    }
}
