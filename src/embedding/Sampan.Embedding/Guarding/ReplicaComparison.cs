using Sampan.Base;
using Sampan.Composition;
using Sampan.Guard;
using Sampan.Health;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guarding;

/// <summary>Compares a state with those of the other members, and stops a replica that is outvoted.</summary>
internal sealed class ReplicaComparison(StoreHost host, SampanOptions options)
{
    /// <summary>The other stores of a group.</summary>
    public ulong[] OthersOf(IRaftGroup raft) =>
        [.. raft.Status.Configuration.Members.ToArray().Select(member => member.Store.Value).Except([options.Store])];

    /// <summary>Asks the other stores about a check entry. Returns the bytes of those that answer.</summary>
    public Task<Dictionary<ulong, byte[]>> AskAsync(IRaftGroup raft, ulong index, CancellationToken cancellation) =>
        host.Questions.AskAsync(
            OthersOf(raft), Question.Digest, StoreQuestions.Encode(raft.Id.Value, index), cancellation);

    /// <summary>Compares a check of a replica that serves.</summary>
    public async Task CompareAsync(
        GuardedGroup group, IRaftGroup raft, StateCheck check, CancellationToken cancellation)
    {
        var members = OthersOf(raft).Length + 1;
        var answers = await AskAsync(raft, check.Index, cancellation).ConfigureAwait(false);
        group.HasEarlierMember = answers.Values.Any(bytes => bytes.Length == 0)
            || (group.HasEarlierMember && answers.Count < members - 1);
        var votes = (from one in answers.OrderBy(pair => pair.Key)
                     let answer = DigestAnswer.TryDecode(one.Value)
                     where answer is { IsTrusted: true, Digest.IsEmpty: false }
                     select (Store: one.Key, Answer: answer, Path: check.Digest?.FindDifference(answer.Digest.Span)))
            .ToArray();
        var isComplete = votes.Length == members - 1;
        if (isComplete)
        {
            group.Schedule.EndComparisons();
        }

        if (2 * (1 + votes.Count(vote => vote.Path is null)) > members)
        {
            group.Trust.Change(state => state with { AgreedIndex = Math.Max(state.AgreedIndex, check.Index) });
        }

        var opposed = votes.Where(vote => vote.Path is not null).ToArray();
        var largest = opposed.Select(one => opposed.Where(other => Agree(one.Answer, other.Answer)).ToArray())
            .MaxBy(same => same.Length);
        if (largest is null)
        {
            group.OnCompared(difference: null, isComplete);
        }
        else
        {
            // A copy of another replica only repeats that replica's vote, unless this one was right at the time.
            var agreedIndex = group.Trust.State.AgreedIndex;
            var independent = Math.Max(largest.Count(vote => vote.Answer.CopiedIndex <= agreedIndex), 1);
            var text = $"After entry {check.Index}, the state differs from that of store "
                + $"{string.Join(" and ", largest.Select(vote => vote.Store))} at {largest[0].Path}. A command is not "
                + "deterministic or has changed, or a read has changed the state.";
            Differ(group, check, text, isOutvoted: 2 * independent > members, isComplete);
        }

        await GuardedGroup.WakeAsync(raft, cancellation).ConfigureAwait(false);
    }

    private static bool Agree(DigestAnswer one, DigestAnswer other) =>
        Json.StateDigest.AreAlike(one.Digest.Span, other.Digest.Span);

    // A repair is useless if the replica differs again, and impossible while JSON cannot restore the state.
    private void Differ(GuardedGroup group, StateCheck check, string text, bool isOutvoted, bool isComplete)
    {
        var mayHelp = !group.WasRepaired && group.Trust.State.Loss is null;
        if (isOutvoted && (mayHelp || options.ReleaseDefaults.Has(DefaultCase.RepeatedDivergence)))
        {
            group.Report($"{text} This store stops serving the group, and takes the state of the majority.");
            group.Schedule.EndComparisons();
            group.Trust.Change(state => state.Checks.Contains(check)
                ? state with { Level = TrustLevel.Wrong, IsOutvoted = true, Reason = text }
                : state);
            return;
        }

        var remedy = "Correct the application, and then readmit "
            + (isOutvoted ? "this store." : "the stores whose state is wrong.");
        group.OnCompared(($"{text} {remedy}", isOutvoted), isComplete || isOutvoted);
    }
}
