using System.Collections.Concurrent;
using System.Text;
using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Health;

/// <summary>
/// Asks whether a replica can serve, for the promotion of learners and for the health check. It can if it answers a
/// linearizable read, because it has then applied what was committed, and trusts its state. Any thread.
/// </summary>
internal sealed class Readiness(LocalStore host, StoreQuestions questions)
{
    private static readonly TimeSpan _timeLimit = TimeSpan.FromMilliseconds(500);

    // The replicas that could serve when the health check last asked them.
    private readonly ConcurrentDictionary<GroupId, ReplicaId> _served = new();

    /// <summary>Asks this store's replica of a group.</summary>
    public async Task<ServingAnswer> AskAsync(GroupId group)
    {
        if (host.ReplicaOf(group) is not { } replica)
        {
            return new ServingAnswer(Serving.Waits, "it has no replica yet");
        }

        using var limit = new CancellationTokenSource(_timeLimit, host.Time);
        var appliedIndex = replica.Status.AppliedIndex;
        Task read = replica.ReadAsync(new GroupAccess.Barrier(), ReadConsistency.Linearizable, limit.Token).AsTask();
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (read.IsCompletedSuccessfully)
        {
            return ServingAnswer.Yes;
        }

        if (read.Exception?.InnerException is RaftException refusal)
        {
            return new(refusal.Code == RaftErrorCode.Poisoned ? Serving.Stopped : Serving.Waits, refusal.Message);
        }

        var status = replica.Status;
        var isLoading = status.AppliedIndex + 1 < status.FirstIndex;
        return isLoading || status.AppliedIndex > appliedIndex
            ? new ServingAnswer(Serving.CatchesUp, "it is catching up")
            : new ServingAnswer(Serving.Waits, "it has not applied the committed entries");
    }

    /// <summary>Answers <see cref="Question.Serving"/>.</summary>
    public async Task<byte[]> AnswerAsync(GroupId group)
    {
        var answer = await AskAsync(group).ConfigureAwait(false);
        return [(byte)answer.State, .. Encoding.UTF8.GetBytes(answer.Reason)];
    }

    /// <summary>Asks the replicas of a group on other stores, and returns the worst answer.</summary>
    public async Task<ServingAnswer> AskLearnersAsync(GroupId group, StoreId[] stores)
    {
        var ids = Array.ConvertAll(stores, store => store.Value);
        var answers = await questions
            .AskAsync(ids, Question.Serving, StoreQuestions.Encode(group.Value), CancellationToken.None)
            .ConfigureAwait(false);
        return ids.Select(id => Decode(id, answers.GetValueOrDefault(id))).MaxBy(answer => answer.State)
            ?? ServingAnswer.Yes;
    }

    /// <summary>
    /// Returns one of these groups whose replica knows its leader, but cannot serve, and whether it could at the last
    /// call. The group of a tenant is only asked until it serves, and when it lags, so that it can hibernate.
    /// </summary>
    public async Task<(GroupId Group, bool HasServed)?> FindLateAsync(IEnumerable<GroupStatus> groups)
    {
        var asked = groups.Where(group => group.Leader != ReplicaId.None && !IsAtRest(group)).ToArray();
        var answers = await Task.WhenAll(asked.Select(group => AskAsync(group.Group))).ConfigureAwait(false);
        (GroupId Group, bool HasServed)? late = null;
        foreach (var (status, answer) in asked.Zip(answers))
        {
            var serves = answer.State == Serving.Serves;
            if (!serves && late is not { HasServed: false })
            {
                late = (status.Group, HasServed(status));
            }

            _served[status.Group] = serves ? status.Replica : ReplicaId.None;
        }

        return late;
    }

    private static ServingAnswer Decode(ulong store, byte[]? bytes) => bytes switch
    {
        null or [] => new(Serving.Waits, $"store {store} does not answer"),
        [var state, .. var text] => new((Serving)state, $"store {store} cannot serve: {Encoding.UTF8.GetString(text)}"),
    };

    private bool HasServed(GroupStatus group) => _served.GetValueOrDefault(group.Group) == group.Replica;

    private bool IsAtRest(GroupStatus group) =>
        host.Find(group.Group)?.IsDynamic == true && HasServed(group) && group.AppliedIndex >= group.CommitIndex;
}
