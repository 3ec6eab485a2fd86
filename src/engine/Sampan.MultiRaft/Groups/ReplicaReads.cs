using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Peers;
using Sampan.MultiRaft.Requests;
using Sampan.Raft;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// The reads of a replica. All linearizable reads of a round share one read index; serializable ones need none. Group
/// worker only.
/// </summary>
/// <remarks>
/// Each index costs messages to all members. So while one is on its way, new reads collect for the next one.
/// </remarks>
internal sealed class ReplicaReads
{
    // With distant members or a lost message, several indexes are on their way.
    private static readonly TimeSpan _collectingMax = TimeSpan.FromMilliseconds(2);

    private readonly StoreWorkers _store;
    private readonly ReplicaHost _host;
    private readonly RaftReplica _core;
    private readonly ApplyFeed _applies;
    private readonly LocalReads _local;
    private List<PendingRequest> _round = [];
    private Instant _collectingEnd = Instant.Zero;

    /// <summary>For a replica that started with this state.</summary>
    public ReplicaReads(StoreWorkers store, ReplicaHost host, RaftReplica core, ApplyFeed applies, ReplicaState start)
    {
        _store = store;
        _host = host;
        _core = core;
        _applies = applies;
        _local = new LocalReads(host.Group, core, start);
    }

    /// <summary>When the reads of the round ask for their index at the latest.</summary>
    public Instant Due => _round.Count == 0 ? Instant.Never : _collectingEnd;

    /// <summary>Adds a linearizable read to the round.</summary>
    public void Add(PendingRequest request) => _round.Add(request);

    /// <summary>Passes a serializable read to the state machine, or refuses it.</summary>
    public void ReadLocal(PendingRequest request, PeerView view)
    {
        if (_local.ObjectionTo(view) is { } objection)
        {
            request.Fail(RaftErrorCode.Unavailable, RequestOutcome.NotApplied, objection, _store.Completions);
            return;
        }

        request.CloseBatch();
        _applies.HandReads([request], _local.LeastIndex);
    }

    /// <summary>Requests the read index for the linearizable reads of the round.</summary>
    public void Flush(Instant now)
    {
        if (_host.Pause.Refusal is { } refusal)
        {
            Fail(refusal.Code, refusal.Reason);
        }

        if (_round.Count == 0 || (_core.HasOpenReads && now < _collectingEnd))
        {
            return;
        }

        _round.ForEach(static request => request.CloseBatch());
        _collectingEnd = now.After(_collectingMax);
        var status = _core.ReadIndex(now, out var ticket);
        if (status == ReadStatus.Accepted)
        {
            _applies.Add(ticket, _round);
            _round = [];
            return;
        }

        var code = status switch
        {
            ReadStatus.NoLeader => RaftErrorCode.NoLeader,
            ReadStatus.Busy => RaftErrorCode.Busy,
            _ => RaftErrorCode.Unavailable,
        };
        Fail(code, _local.Lack ?? $"the read was refused: {code}{_host.WhyWaiting}");
    }

    /// <summary>Fails the reads of the round.</summary>
    public void Fail(RaftErrorCode code, string reason)
    {
        foreach (var read in _round)
        {
            read.Fail(code, RequestOutcome.NotApplied, reason, _store.Completions);
        }

        _round.Clear();
    }
}
