using Google.Protobuf;
using Sampan.Etcd.Machine;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Runtime.Maintenance;

/// <summary>
/// Compacts the history at intervals, so that it does not grow up to the quota. Every store notes its revisions, so a
/// new leader continues where the former one stopped. One caller at a time.
/// </summary>
internal sealed class AutoCompaction
{
    // The history is kept for up to a twentieth longer than requested.
    private const int ChecksPerAge = 20;

    private static readonly TimeSpan _shortest = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _longest = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan _betweenRevisions = TimeSpan.FromSeconds(10);

    private readonly HistoryRetention _retention;
    private readonly TimeSpan _requestTimeout;
    private readonly TimeProvider _time;

    // The revisions at the last checks, oldest first, with their times.
    private readonly Queue<(long At, long Revision)> _noted = new();
    private long _compacted;

    /// <summary>Creates it for these rules.</summary>
    public AutoCompaction(HistoryRetention retention, TimeSpan requestTimeout, TimeProvider time)
    {
        retention.Validate();
        _retention = retention;
        _requestTimeout = requestTimeout;
        _time = time;
        Interval = retention.Age is { } age
            ? TimeSpan.FromTicks(Math.Clamp(age.Ticks / ChecksPerAge, _shortest.Ticks, _longest.Ticks))
            : _betweenRevisions;
    }

    /// <summary>The interval at which every store must call <see cref="CheckAsync"/>.</summary>
    public TimeSpan Interval { get; }

    /// <summary>
    /// Notes the revision. If this store leads the group, it compacts what no longer has to be kept. Then it frees the
    /// memory of compacted versions.
    /// </summary>
    public async Task CheckAsync(IGroupDirectory groups, CancellationToken cancellation)
    {
        if (!groups.TryGet(EtcdGroup.Id, out var group))
        {
            return;
        }

        using var limit = new CancellationTokenSource(_requestTimeout, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var read = await ReadAsync(group, EtcdQueryKind.Status, linked.Token).ConfigureAwait(false);
        EtcdCodec.Decode(read, out var bytes);
        var revision = FirstKept(StatusResponse.Parser.ParseFrom(bytes.Span).Header.Revision);
        if (revision > _compacted && group.Status.IsLeader)
        {
            var request = new CompactionRequest { Revision = revision };
            var command = EtcdCodec.Encode(EtcdCommandKind.Compaction, request.ToByteArray());
            await OwnCommands.ProposeAsync(group, command, linked.Token).ConfigureAwait(false);
            _compacted = revision;
        }

        // Applied commands continue a compaction too, but there may be none.
        bool hasMore;
        do
        {
            var step = await ReadAsync(group, EtcdQueryKind.CompactionStep, cancellation).ConfigureAwait(false);
            hasMore = step.Span[0] != 0;
        }
        while (hasMore);
    }

    private static async ValueTask<ReadOnlyMemory<byte>> ReadAsync(
        IRaftGroup group, EtcdQueryKind kind, CancellationToken cancellation) =>
        (await group.ReadAsync(EtcdCodec.Encode(kind, []), ReadConsistency.Local, cancellation).ConfigureAwait(false))
        .Answer;

    // Returns the revision to which the history can be compacted; 0 if all of it must be kept.
    private long FirstKept(long revision)
    {
        if (_retention.Revisions is { } count)
        {
            return Math.Max(revision - count, 0);
        }

        var now = _time.GetTimestamp();
        _noted.Enqueue((now, revision));
        var kept = 0L;
        while (_noted.TryPeek(out var oldest) && _time.GetElapsedTime(oldest.At, now) >= _retention.Age)
        {
            kept = oldest.Revision;
            _noted.Dequeue();
        }

        return kept;
    }
}
