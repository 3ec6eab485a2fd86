using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Maintenance;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;

namespace Sampan.Server.Endpoints;

/// <summary>Tests with reads whether this store can answer requests. Any thread.</summary>
internal sealed class StoreHealth
{
    private const string NoSpace = "ALARM NOSPACE";

    private readonly StoreEvents _events;
    private readonly IGroupDirectory _groups;
    private readonly long _quotaBytes;
    private readonly TimeProvider _time;

    /// <summary>Creates the tests of this store.</summary>
    public StoreHealth(StoreEvents events, IGroupDirectory groups, long quotaBytes, TimeProvider time)
    {
        _events = events;
        _groups = groups;
        _quotaBytes = quotaBytes;
        _time = time;
    }

    /// <summary>The alarm for lack of memory. If null, it is not tested.</summary>
    public MemoryAlarm? Memory { get; init; }

    /// <summary>The alarm of the quota.</summary>
    public QuotaAlarm Quota { get; init; } = new();

    /// <summary>Returns the name of a member to which this store has no connection, and null for others.</summary>
    public Func<StoreId, string?> FindLost { get; init; } = _ => null;

    /// <summary>Returns why the key-value store refuses writes for lack of space; null if it does not.</summary>
    public Func<string?> FindRefusal { get; init; } = () => null;

    /// <summary>Returns why this store sends all writes to other members; null if it does not.</summary>
    public Func<string?> FindDiversion { get; init; } = () => null;

    /// <summary>Whether the store has failed. It does not recover without a restart.</summary>
    public bool HasFailed => _events.Failure.IsCompleted;

    /// <summary>Whether this store is a learner, which answers only reads of its own data.</summary>
    public bool IsLearner => _groups.TryGet(EtcdGroup.Id, out var group)
        && group.Status.Configuration.IsLearner(group.Status.Replica);

    /// <summary>Returns why this store is unhealthy, or an empty string.</summary>
    /// <param name="isSerializable">Tests only this store. Otherwise, the test needs a quorum.</param>
    /// <param name="isQuotaExcluded">Whether a full store counts as healthy.</param>
    /// <param name="timeLimit">The time for the answer.</param>
    /// <param name="cancellation">Ends the test.</param>
    public async Task<string> ProblemAsync(
        bool isSerializable, bool isQuotaExcluded, TimeSpan timeLimit, CancellationToken cancellation)
    {
        if (HasFailed)
        {
            return "STORE FAILED";
        }

        if (!_groups.TryGet(EtcdGroup.Id, out var group))
        {
            return NoLeader(_events.Obstacle);
        }

        if (!isSerializable && group.Status.Leader == ReplicaId.None)
        {
            return NoLeader(
                _events.Obstacle
                ?? await MissingStateAsync(group, timeLimit, cancellation).ConfigureAwait(false)
                ?? LostMembers(group));
        }

        try
        {
            var consistency = isSerializable ? ReadConsistency.Local : ReadConsistency.Linearizable;
            var status = await ReadAsync(group, consistency, timeLimit, cancellation).ConfigureAwait(false);
            if (Memory?.Reason is { } reason && !isQuotaExcluded)
            {
                return $"{NoSpace}: {reason}";
            }

            var isOutOfSpace = group.Status.IsOutOfSpace || Quota.IsActive(status.DbSize, _quotaBytes);
            return isQuotaExcluded ? string.Empty
                : isOutOfSpace ? NoSpace
                : FindRefusal() is { } refusal ? $"{NoSpace}: {refusal}"
                : string.Empty;
        }
        catch (RaftException exception)
        {
            return $"QGET ERROR: {exception.Message}";
        }
        catch (OperationCanceledException)
        {
            // A new leader with a full disk cannot answer linearizable reads until the disk has free space.
            return group.Status.IsOutOfSpace && !isQuotaExcluded
                ? NoSpace
                : $"QGET ERROR: no answer within {timeLimit.TotalSeconds} s";
        }
    }

    /// <summary>
    /// Returns why a restart could help, or an empty string. A store that waits for other members, or for its data from
    /// them, needs no restart.
    /// </summary>
    public async Task<string> StallAsync(TimeSpan timeLimit, CancellationToken cancellation)
    {
        if (HasFailed || !_groups.TryGet(EtcdGroup.Id, out var group))
        {
            return HasFailed ? "STORE FAILED" : string.Empty;
        }

        try
        {
            await ReadAsync(group, ReadConsistency.Local, timeLimit, cancellation).ConfigureAwait(false);
            return string.Empty;
        }
        catch (RaftException exception)
        {
            return exception.Code == RaftErrorCode.Unavailable ? string.Empty : exception.Message;
        }
        catch (OperationCanceledException)
        {
            return $"no answer within {timeLimit.TotalSeconds} s";
        }
    }

    private static string NoLeader(string? reason) =>
        reason is null ? "RAFT NO LEADER" : $"RAFT NO LEADER: {reason}";

    private string? LostMembers(IRaftGroup group)
    {
        var members = group.Status.Configuration.Members.ToArray();
        var lost = string.Join(", ", members.Select(member => FindLost(member.Store)).OfType<string>());
        return lost.Length == 0 ? null : $"no connection to {lost}";
    }

    // Returns why this store has no usable state, without which it cannot lead; null if it has one.
    private async Task<string?> MissingStateAsync(IRaftGroup group, TimeSpan timeLimit, CancellationToken cancellation)
    {
        try
        {
            await ReadAsync(group, ReadConsistency.Local, timeLimit, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (RaftException exception)
        {
            return exception.Message;
        }
        catch (OperationCanceledException)
        {
            return "this store is busy, or replays its log after its start";
        }
    }

    private async Task<StatusResponse> ReadAsync(
        IRaftGroup group, ReadConsistency consistency, TimeSpan timeLimit, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(timeLimit, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var read = await group.ReadAsync(EtcdCodec.Encode(EtcdQueryKind.Status, []), consistency, linked.Token)
            .ConfigureAwait(false);
        EtcdCodec.Decode(read.Answer, out var bytes);
        return StatusResponse.Parser.ParseFrom(bytes.Span);
    }
}
