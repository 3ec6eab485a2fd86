using System.Text;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>
/// Answers the stores that create groups. For each group, it holds the latest claim of first voters, and creates a
/// replica only for that claim (docs/internals/embedding.md). Forgetting a claim is always safe. Any thread.
/// </summary>
internal sealed class GroupClaims
{
    private static readonly TimeSpan _lifetime = TimeSpan.FromMinutes(1);

    private readonly StoreHost _host;
    private readonly Func<GroupId, bool> _isPrepared;

    // Guards the fields below. A claim leaves only after its replica exists, so an answer shows one of the two.
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, Claim> _claims = [];
    private long _prunedAt;

    /// <summary>Creates it for a store that has not started.</summary>
    public GroupClaims(StoreHost host, Func<GroupId, bool> isPrepared)
    {
        _host = host;
        _isPrepared = isPrepared;
        host.Questions.Answer(
            Question.Claim, reader => Answer(new GroupId(reader.UInt64()), StoreList.Read(ref reader)).Encode());
        host.Questions.AnswerLater(
            Question.Founding, reader => FoundAsync(new GroupId(reader.UInt64()), reader.UInt64()));
    }

    /// <summary>Whether a replica has its first configuration and nothing else.</summary>
    public static bool IsOnlyFounded(GroupStatus status) =>
        status is { LastIndex: 0, IsRemoved: false, Configuration.Members.Length: > 0 };

    /// <summary>Creates this store's replica of a new group. Does nothing if the store has one.</summary>
    public static ValueTask RecordAsync(
        StoreHost host, GroupId group, ulong[] voters, CancellationToken cancellation) =>
        host.Groups.CreateAsync(group, StoreHost.VotersOn(voters, GenerationOf(host, group)), cancellation);

    /// <summary>The recovery generation of a new group. The key-value store replaces its own groups.</summary>
    public static ulong GenerationOf(StoreHost host, GroupId group) =>
        host.Find(group)?.IsOfApplication == true ? host.Store.RecoveryGeneration : 0;

    // A question without voters changes nothing.
    private ClaimAnswer Answer(GroupId group, ulong[] voters)
    {
        lock (_gate)
        {
            if (FindReplica(group) is { } replica)
            {
                return replica;
            }

            var claim = _claims.GetValueOrDefault(group);
            if (claim?.Recording is not null)
            {
                return new ClaimAnswer(ReplicaStage.Founded, 0, claim.Voters);
            }

            // Callers with the same voters share a claim, so they do not displace each other.
            if (voters.Length > 0 && claim?.Voters.SequenceEqual(voters) != true)
            {
                Prune();
                _claims[group] = claim = new Claim(voters, _host.NextRandom() | 1, _host.Time.GetTimestamp());
            }

            return new ClaimAnswer(ReplicaStage.None, claim?.Ticket ?? 0, []);
        }
    }

    private ClaimAnswer? FindReplica(GroupId group)
    {
        if (_host.StatusOf(group) is { } status)
        {
            var stage = IsOnlyFounded(status) ? ReplicaStage.Founded : ReplicaStage.Started;
            return new ClaimAnswer(stage, 0, StoreList.VotersOf(status.Configuration));
        }

        if (_host.WasRemoved(group) || _host.Replicas.WasDeleted(group) || _host.Replicas.HasLeft(group))
        {
            return new ClaimAnswer(ReplicaStage.Removed, 0, []);
        }

        return _isPrepared(group) ? null : new ClaimAnswer(ReplicaStage.Unprepared, 0, []);
    }

    private Task<byte[]> FoundAsync(GroupId group, ulong ticket)
    {
        lock (_gate)
        {
            if (_claims.GetValueOrDefault(group) is not { } claim || claim.Ticket != ticket)
            {
                return Task.FromResult<byte[]>([0]);
            }

            return claim.Recording ??= RecordAsync(group, claim.Voters);
        }
    }

    private async Task<byte[]> RecordAsync(GroupId group, ulong[] voters)
    {
        // The caller holds the lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            await RecordAsync(_host, group, voters, CancellationToken.None).ConfigureAwait(false);
            return [1];
        }
        catch (RaftException refusal)
        {
            return [(byte)refusal.Code, .. Encoding.UTF8.GetBytes(refusal.Message)];
        }
        finally
        {
            lock (_gate)
            {
                _claims.Remove(group);
            }
        }
    }

    private void Prune()
    {
        if (_host.Time.GetElapsedTime(_prunedAt) < _lifetime)
        {
            return;
        }

        _prunedAt = _host.Time.GetTimestamp();
        foreach (var (group, claim) in _claims)
        {
            if (claim.Recording is null && _host.Time.GetElapsedTime(claim.Timestamp) > _lifetime)
            {
                _claims.Remove(group);
            }
        }
    }

    private sealed class Claim(ulong[] voters, ulong ticket, long timestamp)
    {
        public ulong[] Voters => voters;

        public ulong Ticket => ticket;

        public long Timestamp => timestamp;

        public Task<byte[]>? Recording { get; set; }
    }
}
