using Sampan.Composition;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Members;

/// <summary>
/// Tells when a new group can lose a voter. Until a replica has an entry, it can still need all other first voters
/// (docs/internals/identity.md).
/// </summary>
internal sealed class GroupStart(StoreHost host, GroupId group, ulong[] voters)
{
    // A voter that takes longer, for example on a full disk, must not fail the creation of a group that works.
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(2);

    private readonly long _begin = host.Time.GetTimestamp();

    /// <summary>Decides whether the wait ends.</summary>
    /// <param name="voters">The number of voters.</param>
    /// <param name="started">How many have answered that they have entries.</param>
    /// <param name="waiting">How many have answered that they wait for their first entry.</param>
    /// <param name="isLate">Whether the caller has waited for a while.</param>
    public static bool IsDone(int voters, int started, int waiting, bool isLate) =>
        (started > 0 && waiting == 0) || (isLate && started > voters / 2);

    /// <summary>Returns the voters if the group has started, or throws what a caller can retry.</summary>
    public async Task<ulong[]> RequireAsync(CancellationToken cancellation)
    {
        byte[] body = [.. StoreQuestions.Encode(group.Value), .. StoreList.Encode([])];
        var answers = await host.Questions
            .AskAsync(voters, Question.Claim, body, ReplicaQuestions.TimeLimit, cancellation).ConfigureAwait(false);
        var stages = answers.Values.Select(answer => ClaimAnswer.Decode(answer).Stage).ToList();
        var isLate = host.Time.GetElapsedTime(_begin) >= _patience;
        if (IsDone(voters.Length, Count(ReplicaStage.Started), Count(ReplicaStage.Founded), isLate))
        {
            return voters;
        }

        var advice = voters.Except(answers.Keys).ToArray() is [var silent, ..]
            ? $". Start store {silent}, or delete the group"
            : string.Empty;
        throw new RaftException(
            RaftErrorCode.NoLeader, RequestOutcome.Unknown, $"group {group} is created, but has not started{advice}");

        int Count(ReplicaStage stage) => stages.Count(one => one == stage);
    }
}
