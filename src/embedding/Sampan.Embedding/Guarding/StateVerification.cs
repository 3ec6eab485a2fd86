using Sampan.Base;
using Sampan.Composition;
using Sampan.Guard;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guarding;

/// <summary>
/// Ends the doubt of one replica. A replica that agrees with a trusted one serves again. One that does not takes the
/// snapshot of a trusted leader. Without a trusted replica, it serves only if nothing speaks against its state.
/// </summary>
internal sealed class StateVerification(
    GuardedGroup group, StoreHost host, ReplicaComparison comparison, TimeSpan electionTimeout)
{
    // Stores of a cluster rarely start at the same moment. One that is applying its log is awaited longer.
    private const int SilentTimeouts = 2;
    private const int LostTimeouts = 15;
    private const int PendingTimeouts = 60;

    private static readonly TimeSpan _firstDelay = TimeSpan.FromMilliseconds(10);

    private readonly long _begin = host.Time.GetTimestamp();
    private TrustState? _wrong;
    private long? _checkedAt;
    private long _pushedAt;
    private bool _needsCheck = true;
    private bool _hadLeader;

    /// <summary>Returns when the replica serves, or has stopped.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (!group.Trust.State.Serves && host.ReplicaOf(group.Id) is { Status.Failure: null } raft
            && group.IsCurrent)
        {
            using var limit = new CancellationTokenSource(electionTimeout, host.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
            await StepAsync(raft, either.Token, stopping).ConfigureAwait(false);
            await GuardedGroup.WakeAsync(raft, either.Token).ConfigureAwait(false);

            // The longer the doubt lasts, the rarer the questions.
            var delay = _firstDelay + (host.Time.GetElapsedTime(_begin) / 20);
            await Task.Delay(delay < electionTimeout ? delay : electionTimeout, host.Time, stopping)
                .ConfigureAwait(false);
        }

        if (_wrong is not null && group.Trust.State.Serves)
        {
            group.OnRepaired(_wrong.Reason, _wrong.IsOutvoted);
        }
    }

    private static ulong LeaderOf(GroupStatus status) =>
        status.Configuration.TryGetMember(status.Leader, out var leader) ? leader.Store.Value : 0;

    private async Task StepAsync(IRaftGroup raft, CancellationToken limit, CancellationToken stopping)
    {
        _hadLeader |= LeaderOf(raft.Status) > 0;
        if (group.Trust.State.Level != TrustLevel.Wrong && _needsCheck)
        {
            // The replica withholds the result, so only the outcome tells whether the entry can be in the log.
            Task proposal = raft.ProposeAsync(RequestFormat.EncodeCheck(group.Rules.Proposer), limit).AsTask();
            await proposal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _needsCheck = proposal.Exception?.InnerException is RaftException { Outcome: RequestOutcome.NotApplied };
            _pushedAt = host.Time.GetTimestamp();
        }

        var state = group.Trust.State;
        var check = state.Level == TrustLevel.Wrong ? null : state.Checks.LastOrDefault(one => one.IsOwn);
        var bytes = await comparison.AskAsync(raft, check?.Index ?? 0, stopping).ConfigureAwait(false);
        var answers = (from one in bytes
                       let answer = DigestAnswer.TryDecode(one.Value)
                       where answer is not null
                       select (one.Key, answer)).ToDictionary();
        var isComplete = bytes.Count == comparison.OthersOf(raft).Length;
        if (state.Level == TrustLevel.Wrong)
        {
            _wrong = state;
            await RepairAsync(raft, answers, isComplete, limit).ConfigureAwait(false);
        }
        else if (check is { Digest: not null })
        {
            // If late replicas differ, the leader decides first, and the others then take its state.
            var followsLeader = answers.GetValueOrDefault(LeaderOf(raft.Status)) is { Level: TrustLevel.Late } leader
                && check.Digest.FindDifference(leader.Digest.Span) is not null;
            Decide(state, check, [.. answers.Values], isComplete, followsLeader);
        }
        else if (!state.IsReplaying && bytes.GetValueOrDefault(LeaderOf(raft.Status)) is [])
        {
            // A leader of an earlier release refuses the check entry.
            DecideAlone(state, TrustLevel.Late);
        }
        else if (state is { Level: TrustLevel.Late, Reason: ReplayCheck.MissedReason } && !_hadLeader
            && host.Time.GetElapsedTime(_begin) > SilentTimeouts * electionTimeout)
        {
            // Local reads need no majority. The next command from before the start raises the doubt again.
            Replace(state, state with { Level = TrustLevel.Trusted });
        }
        else if (check is null && raft.Status is var status && status.AppliedIndex >= status.LastIndex)
        {
            _needsCheck |= host.Time.GetElapsedTime(_pushedAt) > electionTimeout;
        }
    }

    private void Decide(TrustState state, StateCheck check, DigestAnswer[] answers, bool isComplete, bool followsLeader)
    {
        var waited = host.Time.GetElapsedTime(_checkedAt ??= host.Time.GetTimestamp());
        var trusted = Array.FindAll(answers, answer => answer.IsTrusted);
        var paths = trusted.Where(answer => !answer.Digest.IsEmpty)
            .Select(answer => check.Digest?.FindDifference(answer.Digest.Span)).ToArray();
        var waits = (!isComplete && waited < SilentTimeouts * electionTimeout)
            || (Array.Exists(answers, answer => answer.IsPending) && waited < PendingTimeouts * electionTimeout);
        if (paths.Contains(null, StringComparer.Ordinal) || (trusted.Length > 0 && state.Loss is not null))
        {
            Trust(state);
        }
        else if (paths is [var path, ..] && !waits)
        {
            var reason = $"{state.Reason} After entry {check.Index}, the state differs from theirs at {path}.";
            Replace(state, state with { Level = TrustLevel.Wrong, Reason = reason, Remedy = null });
        }
        else if (paths.Length == 0 && trusted.Length > 0 && !waits)
        {
            // The trusted replicas have skipped the entry, or forgotten it.
            _needsCheck |= host.Time.GetElapsedTime(_pushedAt) > electionTimeout;
        }
        else if (!waits && !(followsLeader && waited < SilentTimeouts * electionTimeout))
        {
            var own = !isComplete && state.Reason is ReplayCheck.CrashReason ? TrustLevel.Unverified : TrustLevel.Late;
            DecideAlone(state, answers.Select(answer => answer.Level).Append(own).Max());
        }
    }

    // Another replica may have acknowledged the commands that this one has applied late.
    private void DecideAlone(TrustState state, TrustLevel others)
    {
        var worst = others > state.Level ? others : state.Level;
        if (worst == TrustLevel.Late)
        {
            Trust(state);
        }
        else if (group.Rules.AcceptsChanges
            || (worst == TrustLevel.Unverified && !group.Rules.IsStrictAbout(DefaultCase.UnverifiedReplay)))
        {
            group.Trust.Note($"{state.Reason} The store continues, although it cannot verify its state.");
            Trust(state);
        }
        else
        {
            GiveUp(state);
        }
    }

    private async Task RepairAsync(
        IRaftGroup raft, Dictionary<ulong, DigestAnswer> answers, bool isComplete, CancellationToken limit)
    {
        var (state, status) = (group.Trust.State, raft.Status);
        var trusted = status.Configuration.Members.ToArray().Where(
            member => status.Configuration.IsVoter(member.Replica)
            && answers.GetValueOrDefault(member.Store.Value)?.IsTrusted == true).ToArray();
        if (trusted.Length == 0)
        {
            // A store that is lost must not hide the remedy.
            var hasWaited = !state.IsOutvoted && host.Time.GetElapsedTime(_begin) > LostTimeouts * electionTimeout;
            if ((isComplete || hasWaited)
                && answers.Values.All(answer => !answer.IsPending && answer.Level != TrustLevel.Late))
            {
                GiveUp(state);
            }

            return;
        }

        // A replica that waits for a snapshot cannot lead, so a trusted one must have the whole log first.
        var leader = LeaderOf(status);
        var asks = Array.Exists(trusted, member => member.Store.Value == leader);
        group.Trust.Change(
            now => now.Level == TrustLevel.Wrong ? now with { WantsSnapshot = asks, Remedy = null } : now);
        if (status.IsLeader)
        {
            var target = trusted[(int)(host.NextRandom() % (ulong)trusted.Length)].Replica;
            await LeaderHandOver.RunAsync([(raft, target)], electionTimeout, host.Events, host.Time, limit)
                .ConfigureAwait(false);
        }
        else if (asks && status.CommitIndex <= status.AppliedIndex)
        {
            // The snapshot must be newer than the wrong state. Every release accepts the opening of a session.
            await GuardedGroup.WakeAsync(raft, limit).ConfigureAwait(false);
            Task push = raft.ProposeAsync(RequestFormat.EncodeOpen(), limit).AsTask();
            await push.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Trust(TrustState state) =>
        Replace(state, state with { Level = TrustLevel.Trusted, IsConfirmed = true, Remedy = null });

    private void GiveUp(TrustState state)
    {
        var remedy = "No running store has a verified state, so this store refuses the group. Its data is unchanged. "
            + "Start any missing stores, or start the previous version, stop it in an orderly way, and deploy again. "
            + $"If that is impossible, or to continue with the results of this version, {group.Rules.HowToAccept}.";
        if (state.Remedy is null && Replace(state, state with { Remedy = remedy }))
        {
            group.Report($"{state.Reason} {remedy}");
        }
    }

    // The state machine may have found out more, or installed a snapshot, while the others were asked.
    private bool Replace(TrustState seen, TrustState outcome) =>
        IsAsSeen(seen, group.Trust.Change(now => !IsAsSeen(seen, now) ? now : now with
        {
            Level = outcome.Level,
            Reason = outcome.Reason,
            Remedy = outcome.Remedy,
            IsConfirmed = outcome.IsConfirmed,
        }));

    private static bool IsAsSeen(TrustState seen, TrustState now) =>
        (now.Level, now.IsReplaying, now.CopiedIndex) == (seen.Level, seen.IsReplaying, seen.CopiedIndex);
}
