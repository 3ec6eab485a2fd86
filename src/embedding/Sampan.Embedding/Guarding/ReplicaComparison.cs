using Sampan.Json;
using Sampan.Machine;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guarding;

/// <summary>Compares a serving replica with the other members, and finds out whether it is outvoted.</summary>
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

    private static async Task CompareAsync(
        GuardedGroup group, IRaftGroup raft, StateCheck check, CancellationToken limit)
    {
        var (seen, members) = (group.Trust.Now, group.OthersOf(raft).Length + 1);
        var (answers, _) = await group.AskAsync(raft, check.Index, limit).ConfigureAwait(false);
        var votes = (from one in answers.OrderBy(pair => pair.Key)
                     where one.Value is { Serves: true, Digest.IsEmpty: false }
                     let path = check.Digest?.FindDifference(one.Value.Digest.Span)
                     select (Store: one.Key, one.Value.Digest, one.Value.CopiedIndex, Path: path)).ToArray();
        var isComplete = votes.Length == members - 1;
        if (isComplete)
        {
            group.Schedule.EndComparisons();
        }

        if (2 * (1 + votes.Count(vote => vote.Path is null)) > members)
        {
            group.Trust.Change(facts => facts with { AgreedIndex = Math.Max(facts.AgreedIndex, check.Index) });
        }

        var opposed = Array.FindAll(votes, vote => vote.Path is not null);
        var largest = opposed
            .Select(one => Array.FindAll(opposed, other => StateDigest.AreAlike(one.Digest.Span, other.Digest.Span)))
            .MaxBy(same => same.Length);
        if (largest is null)
        {
            group.OnCompared(difference: null, isComplete);
            return;
        }

        // A copy of another replica only repeats that replica's vote, unless this one was right at the time.
        var facts = group.Trust.Facts;
        var isOutvoted = 2 * Math.Max(largest.Count(vote => vote.CopiedIndex <= facts.AgreedIndex), 1) > members;
        var text = $"After entry {check.Index}, the state differs from that of store "
            + $"{string.Join(" and ", largest.Select(vote => vote.Store))} at {largest[0].Path}. A command is not "
            + "deterministic or has changed, or a read has changed the state.";
        if (!isOutvoted)
        {
            group.OnCompared(
                $"{text} Correct the application, and then readmit the stores whose state is wrong.", isComplete);
        }
        else if (facts.Checks.Contains(check))
        {
            group.Schedule.EndComparisons();
            group.Trust.Raise(TrustEvent.Found, Doubts.Outvoted, text, seen);
        }
    }
}
