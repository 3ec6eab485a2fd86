using Sampan.Json;
using Sampan.Machine;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guarding;

/// <summary>Compares a replica with the other members, and finds out whether a majority has its state.</summary>
internal static class ReplicaComparison
{
    /// <summary>Compares the latest check, and lets a leader propose the entries that are due.</summary>
    public static async Task RunAsync(
        GuardedGroup group, (bool IsDue, StateCheck? Uncompared) round, CancellationToken limit)
    {
        if (group.Running is not { } raft)
        {
            return;
        }

        if (round.Uncompared is { } check)
        {
            await CompareAsync(group, raft, check, limit).ConfigureAwait(false);
            await group.WakeAsync(limit).ConfigureAwait(false);
        }

        var status = raft.Status;
        if (status.IsLeader && round.IsDue)
        {
            if (group.Trust.NeedsReload)
            {
                var reload = RequestFormat.EncodeReload(ReloadNeed.Overdue);
                await raft.ProposeAsync(reload, status.Term, limit).ConfigureAwait(false);
            }

            await raft.ProposeAsync(RequestFormat.EncodeCheck(proposer: 0), status.Term, limit).ConfigureAwait(false);
        }

        // After a crash, the next version could otherwise replay the commands on other initial values.
        if (group.Trust is { Facts.HasInitialValues: true, CommandBytes: > 0 })
        {
            await raft.TakeSnapshotAsync(limit).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Compares a check, and changes the trust. Returns whether a running member lacks a digest and will not get one.
    /// </summary>
    public static async Task<bool> CompareAsync(
        GuardedGroup group, IRaftGroup raft, StateCheck check, CancellationToken limit)
    {
        if (check.Digest is not { Bytes.IsEmpty: false } digest)
        {
            group.Schedule.EndComparisons();
            return true;
        }

        var (seen, members) = (group.Trust.Now, group.OthersOf(raft).Length + 1);
        var (answers, _) = await group.AskAsync(raft, check.Index, limit).ConfigureAwait(false);
        var votes = (from one in answers.OrderBy(pair => pair.Key)
                     where one.Value.Votes && digest.SharesColumn(one.Value.Digest.Span)
                     select new Vote(one.Key, one.Value, digest.FindDifference(one.Value.Digest.Span))).ToArray();
        var isComplete = votes.Length == members - 1;
        var opposed = Array.FindAll(votes, vote => vote.Path is not null);
        var largest = opposed.Select(one => Array.FindAll(opposed, one.IsLike)).MaxBy(same => same.Length) ?? [];

        // A copy of another replica only repeats that replica's vote, unless this one was right at the time.
        var agreedIndex = group.Trust.Facts.AgreedIndex;
        var outvoting = largest.Count(vote => vote.Answer.CopiedIndex <= agreedIndex);
        var agreeing = 1 + votes.Length - opposed.Length;
        var result = new Ballot(members, agreeing, opposed.Length, outvoting, group.Schedule.MayWait).Result;
        var text = largest.Length == 0 ? null : Describe(check, largest);
        if (isComplete || result is BallotResult.Outvoted or BallotResult.Disputed)
        {
            group.Schedule.EndComparisons();
        }

        if (result is BallotResult.Agreed or BallotResult.Undecided)
        {
            group.OnCompared(text, isComplete);
        }

        if (result == BallotResult.Disputed && seen.Trust.Serves && !group.IsDurable)
        {
            // A restart must not apply the commands again, because they may give yet another state.
            Task saving = raft.TakeSnapshotAsync(limit).AsTask();
            await saving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Follow(group.Trust, result, check, text, seen);
        return answers.Values.Any(answer => answer is { IsPending: false, Digest.IsEmpty: true, Trust.IsWrong: false });
    }

    private static string Describe(StateCheck check, Vote[] others) =>
        $"After entry {check.Index}, the state differs from that of store "
        + $"{string.Join(" and ", others.Select(vote => vote.Store))} at {others[0].Path}. A command is not "
        + "deterministic or has changed, or a read has changed the state.";

    // A copy or a choice during the comparison has removed the check.
    private static void Follow(
        ReplicaTrust trust, BallotResult result, StateCheck check, string? text, TrustStatus seen)
    {
        if (result == BallotResult.Agreed)
        {
            trust.Change(facts => facts with { AgreedIndex = Math.Max(facts.AgreedIndex, check.Index) });
            trust.Raise(TrustEvent.Settled, seen: seen);
        }
        else if (result != BallotResult.Undecided && trust.Facts.Checks.Count > 0)
        {
            var doubt = result == BallotResult.Outvoted ? Doubts.Outvoted : Doubts.Disputed;
            trust.Raise(TrustEvent.Found, doubt, text, seen);
        }
    }

    // The path is null if the member has the same state.
    private sealed record Vote(ulong Store, DigestAnswer Answer, string? Path)
    {
        public bool IsLike(Vote other) => StateDigest.AreAlike(Answer.Digest.Span, other.Answer.Digest.Span);
    }
}
