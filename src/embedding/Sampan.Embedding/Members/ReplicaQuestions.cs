using System.Collections.Concurrent;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>
/// Inspects and deletes the replicas of a group on all stores. It needs no leader, so it also works for a group that
/// has failed, and it wakes no group. Any thread.
/// </summary>
internal sealed class ReplicaQuestions(LocalStore host, StoreQuestions questions)
{
    private const int SuspectsMax = 16;

    private readonly ulong _self = host.Self.Value;
    private readonly ConcurrentDictionary<StoreId, (long Bytes, long Timestamp)> _received = new();

    // The groups that this store has deleted since its start.
    private readonly ConcurrentDictionary<GroupId, bool> _deleted = new(), _left = new();

    // The revision of the groups at which no replica was suspected to be removed. One job uses it.
    private long? _unsuspectedRevision;

    /// <summary>The time for one answer. A silent member must not use up the time limit of the caller.</summary>
    public static TimeSpan TimeLimit => TimeSpan.FromSeconds(2);

    /// <summary>Whether a dynamic group of the application was deleted on all stores since this one started.</summary>
    public bool WasDeleted(GroupId group) => _deleted.ContainsKey(group);

    /// <summary>Whether the application has removed this store's replica of a group since the start.</summary>
    public bool HasLeft(GroupId group) => _left.ContainsKey(group);

    /// <summary>Records that the application has removed this store's replica of a group.</summary>
    public void OnLeft(GroupId group) => _left[group] = true;

    /// <summary>Notes which stores have sent something since the last call. Idle stores send heartbeats.</summary>
    public Task NoteContactsAsync(CancellationToken stopping)
    {
        foreach (var peer in host.Transport?.GetTraffic() ?? [])
        {
            if (peer.ReceivedBytes > _received.GetValueOrDefault(peer.Store).Bytes)
            {
                _received[peer.Store] = (peer.ReceivedBytes, host.Time.GetTimestamp());
            }
        }

        return Task.CompletedTask;
    }

    /// <summary>Asks the members, and returns the status with <see cref="GroupStatus.Members"/>.</summary>
    public async Task<GroupStatus> InspectAsync(GroupStatus status, CancellationToken cancellation)
    {
        var stores = StoresOf(status);
        var replicas = await ReadAsync(stores, status.Group, cancellation).ConfigureAwait(false);
        var committed = replicas.Values.Select(one => one.CommitIndex).Append(status.CommitIndex).Max();
        var members = stores.Select(store => new StoreId(store)).Select(store => new MemberStatus(
            store,
            replicas.TryGetValue(store.Value, out var replica) ? TimeSpan.Zero : SilenceOf(store),
            replica is { IsRunning: true } ? committed - Math.Min(replica.AppliedIndex, committed) : null));
        return status with { Members = [.. members] };

        TimeSpan? SilenceOf(StoreId store) =>
            _received.TryGetValue(store, out var last) ? host.Time.GetElapsedTime(last.Timestamp) : null;
    }

    /// <summary>
    /// Returns the voters of a group according to each store that answers; null for a store without a replica.
    /// </summary>
    public async Task<Dictionary<ulong, IReadOnlyList<ulong>?>> FindVotersAsync(
        ulong[] stores, GroupId group, CancellationToken cancellation)
    {
        var replicas = await ReadAsync(stores, group, cancellation).ConfigureAwait(false);
        return replicas.ToDictionary(one => one.Key, one => one.Value.Stores.Count > 0 ? one.Value.Voters : null);
    }

    /// <summary>Returns the replica of a group that has committed most; null if none of these stores has one.</summary>
    public async Task<ReplicaAnswer?> FindNewestAsync(ulong[] stores, GroupId group, CancellationToken cancellation)
    {
        var replicas = await ReadAsync(stores, group, cancellation).ConfigureAwait(false);
        return replicas.Values.Where(one => one.Stores.Count > 0).MaxBy(one => one.CommitIndex);
    }

    /// <summary>Returns what the other stores that answer in time have of a group.</summary>
    public async Task<ReplicaAnswer[]> AskPeersAsync(GroupId group, TimeSpan timeLimit, CancellationToken cancellation)
    {
        var answers = await questions
            .AskAsync(host.Peers, Question.Replica, StoreQuestions.Encode(group.Value), timeLimit, cancellation)
            .ConfigureAwait(false);
        return [.. answers.Values.Select(ReplicaAnswer.TryDecode).OfType<ReplicaAnswer>()];
    }

    /// <summary>Deletes all replicas of a group. If the group has started, all members must answer first.</summary>
    public async Task DeleteAsync(GroupId group, RequestRetries retries, CancellationToken cancellation)
    {
        var stores = await retries.SendAsync(group, RepeatedRequest.Read, FindStoresAsync, cancellation)
            .ConfigureAwait(false);
        try
        {
            // This store goes last, so that it still knows the members if the caller must try again.
            foreach (var some in new[] { [.. stores.Except([_self])], new[] { _self } })
            {
                await retries.SendAsync((group, some), RepeatedRequest.Read, DeleteOnAsync, cancellation)
                    .ConfigureAwait(false);
            }
        }
        catch (RaftException exception)
        {
            throw new RaftException(
                exception.Code,
                RequestOutcome.Unknown,
                $"Group {group} may be partly deleted, so delete it again: {exception.Message}",
                exception);
        }
    }

    /// <summary>
    /// Deletes replicas of regions that were removed before they knew whom to ask. They would refuse all requests that
    /// reach this store. The proof is a committed configuration that lacks the store, and has used the replica's ID.
    /// </summary>
    public async Task DeleteRemovedAsync(CancellationToken stopping)
    {
        var revision = host.Store.GroupsRevision;
        if (revision == _unsuspectedRevision)
        {
            return;
        }

        var suspects = host.Statuses
            .Where(status => status.Leader == ReplicaId.None && host.Find(status.Group)?.IsMovable == true).ToArray();
        _unsuspectedRevision = suspects.Length == 0 ? revision : null;
        foreach (var own in suspects.OrderBy(_ => host.NextRandom()).Take(SuspectsMax))
        {
            var others = host.Peers;
            var replicas = await ReadAsync(others, own.Group, stopping).ConfigureAwait(false);
            if (replicas.Values.Any(one => one.HighestCommitted >= own.Replica.Value && !one.Stores.Contains(_self))
                && host.StatusOf(own.Group)?.Replica == own.Replica)
            {
                await host.Store.Groups.AbandonAsync(own.Group, stopping).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Answers <see cref="Question.Deletion"/>.</summary>
    public async Task<byte[]> DeleteOwnAsync(GroupId group)
    {
        if (host.Find(group) is not { IsDynamic: true, IsOfApplication: true })
        {
            return [0];
        }

        try
        {
            await host.Store.Groups.AbandonAsync(group, CancellationToken.None).ConfigureAwait(false);
            _deleted[group] = true;
            return [1];
        }
        catch (RaftException exception)
        {
            return exception.Code == RaftErrorCode.UnknownGroup ? [1] : [0];
        }
    }

    /// <summary>Answers <see cref="Question.LastEntry"/>.</summary>
    public byte[] DescribeLastEntry(ByteReader question)
    {
        var status = host.StatusOf(new GroupId(question.UInt64()));
        return StoreQuestions.Encode(status?.LastTerm ?? 0, status?.LastIndex ?? 0);
    }

    /// <summary>Answers <see cref="Question.WholeLog"/>.</summary>
    public async Task<byte[]> ApplyWholeLogAsync(GroupId region)
    {
        try
        {
            await host.Store.ApplyWholeLogAsync(region, CancellationToken.None).ConfigureAwait(false);
            return [1];
        }
        catch (RaftException exception) when (exception.Code == RaftErrorCode.Busy)
        {
            return [0];
        }
    }

    /// <summary>Answers <see cref="Question.Replica"/>.</summary>
    public byte[] Describe(ByteReader question)
    {
        var group = new GroupId(question.UInt64());
        var status = host.StatusOf(group);
        var members = status?.Configuration ?? Configuration.Empty;
        return new ReplicaAnswer(
            IsRunning: status is { Failure: null },
            status?.CommitIndex ?? 0,
            status?.AppliedIndex ?? 0,
            Stores: status is null ? [] : [.. StoresOf(status).Union([_self])],
            [.. members.Members.ToArray().Where(one => members.IsVoter(one.Replica)).Select(one => one.Store.Value)],
            status is { IsLeader: true, IsConfigurationCommitted: true } ? members.HighestReplica.Value : 0,
            IsDeclared: host.Find(group) is not null).Encode();
    }

    private static ulong[] StoresOf(GroupStatus? status) =>
        [.. (status?.Configuration.Members.ToArray() ?? []).Select(member => member.Store.Value).Distinct()];

    private static RaftException Retry(string reason) =>
        new(RaftErrorCode.Unavailable, RequestOutcome.NotApplied, reason);

    // All stores are asked, because this store may have no replica, or may have missed a change of the members.
    private async ValueTask<ulong[]> FindStoresAsync(GroupId group, CancellationToken cancellation)
    {
        ulong[] all = [.. host.Peers.Union([_self])];
        var replicas = await ReadAsync(all, group, cancellation).ConfigureAwait(false);
        ulong[] stores = [.. replicas.Values.SelectMany(replica => replica.Stores).Distinct()];
        if (stores.Length > 0 && await HasNeverStartedAsync(group, stores, cancellation).ConfigureAwait(false))
        {
            // It could never remove a lost store. A store that returns deletes its replica itself.
            return [.. stores.Where(replicas.ContainsKey)];
        }

        var silent = Array.Find(stores.Length > 0 ? stores : all, store => !replicas.ContainsKey(store));
        return silent == 0 ? stores : throw Retry(
            $"group {group} is not deleted, because store {silent} does not answer: start it, or remove it from the "
            + "group");
    }

    // Nothing is committed while a majority of the first voters has no entry.
    private async Task<bool> HasNeverStartedAsync(GroupId group, ulong[] stores, CancellationToken cancellation)
    {
        byte[] body = [.. StoreQuestions.Encode(group.Value), .. StoreList.Encode([])];
        var answers = await questions.AskAsync(stores, Question.Claim, body, TimeLimit, cancellation)
            .ConfigureAwait(false);
        var stages = answers.Values.Select(answer => ClaimAnswer.Decode(answer).Stage).ToList();
        return stages.Contains(ReplicaStage.Founded) && !stages.Contains(ReplicaStage.Started)
            && stages.Count(stage => stage is not ReplicaStage.Unprepared) > stores.Length / 2;
    }

    private async ValueTask<bool> DeleteOnAsync((GroupId Group, ulong[] Stores) on, CancellationToken cancellation)
    {
        var answers = await AskAsync(on.Stores, Question.Deletion, on.Group, cancellation).WaitAsync(cancellation)
            .ConfigureAwait(false);
        var open = Array.Find(on.Stores, store => answers.GetValueOrDefault(store) is not [1]);
        return open == 0 ? true : throw Retry($"store {open} has not confirmed the deletion");
    }

    private async Task<Dictionary<ulong, ReplicaAnswer>> ReadAsync(
        ulong[] stores, GroupId group, CancellationToken cancellation)
    {
        var answers = await AskAsync(stores, Question.Replica, group, cancellation).ConfigureAwait(false);
        var replicas = new Dictionary<ulong, ReplicaAnswer>();
        foreach (var (store, bytes) in answers)
        {
            if (ReplicaAnswer.TryDecode(bytes) is { } replica)
            {
                replicas[store] = replica;
            }
        }

        return replicas;
    }

    private Task<Dictionary<ulong, byte[]>> AskAsync(
        ulong[] stores, Question question, GroupId group, CancellationToken cancellation) => questions.AskAsync(
            stores, question, StoreQuestions.Encode(group.Value), TimeLimit, cancellation);
}
