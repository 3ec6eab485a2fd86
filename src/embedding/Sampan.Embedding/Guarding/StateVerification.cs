using Sampan.Composition;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guarding;

/// <summary>
/// Asks the other members for as long as a replica does not serve, and raises the events of its <see cref="Trust"/>.
/// </summary>
internal sealed class StateVerification(GuardedGroup group, StoreHost host, TimeSpan electionTimeout)
{
    private static readonly TimeSpan _firstDelay = TimeSpan.FromMilliseconds(10);

    private readonly long _begin = host.Time.GetTimestamp();
    private long? _checkedAt;
    private long _proposedAt;
    private bool _needsCheck = true;
    private bool _hadLeader;

    /// <summary>Returns when the replica serves, or has stopped.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (!group.Trust.Now.Trust.Serves && group.Running is { } raft)
        {
            using var limit = new CancellationTokenSource(electionTimeout, host.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
            _hadLeader |= LeaderOf(raft.Status) > 0;
            var round = group.Trust.Now switch
            {
                { Trust.IsWrong: true } wrong => RepairAsync(raft, wrong, either.Token, stopping),
                { Trust.IsDisputed: true } => VoteAgainAsync(raft, either.Token, stopping),
                _ => CompareAsync(raft, either.Token, stopping),
            };
            await round.ConfigureAwait(false);
            await group.WakeAsync(either.Token).ConfigureAwait(false);

            // The longer the doubt lasts, the rarer the questions.
            var delay = _firstDelay + (host.Time.GetElapsedTime(_begin) / 20);
            await Task.Delay(delay < electionTimeout ? delay : electionTimeout, host.Time, stopping)
                .ConfigureAwait(false);
        }
    }

    private static ulong LeaderOf(GroupStatus status) =>
        status.Configuration.TryGetMember(status.Leader, out var leader) ? leader.Store.Value : 0;

    private double TimeoutsSince(long timestamp) => host.Time.GetElapsedTime(timestamp) / electionTimeout;

    // A member that returns can give one state a majority. It may need a new check for that.
    private async Task VoteAgainAsync(IRaftGroup raft, CancellationToken limit, CancellationToken stopping)
    {
        _needsCheck = true;
        var check = group.Trust.Facts.Checks is [.., var latest] ? latest : null;
        var lacksDigest = check is null
            || (check.Digest is not null
                && await ReplicaComparison.CompareAsync(group, raft, check, stopping).ConfigureAwait(false));
        if (lacksDigest && group.Trust.Now.Trust.IsDisputed && (_proposedAt == 0 || TimeoutsSince(_proposedAt) > 5))
        {
            _proposedAt = host.Time.GetTimestamp();
            await GuardedGroup.TryProposeAsync(raft, RequestFormat.EncodeCheck(proposer: 0), limit)
                .ConfigureAwait(false);
        }
    }

    private async Task CompareAsync(IRaftGroup raft, CancellationToken limit, CancellationToken stopping)
    {
        if (_needsCheck)
        {
            // The replica withholds the result, so only the outcome tells whether the entry can be in the log.
            var entry = RequestFormat.EncodeCheck(group.Rules.Proposer);
            var failure = await GuardedGroup.TryProposeAsync(raft, entry, limit).ConfigureAwait(false);
            _needsCheck = failure?.Outcome == RequestOutcome.NotApplied;
            _proposedAt = host.Time.GetTimestamp();
        }

        var seen = group.Trust.Now;
        var check = group.Trust.Facts.Checks.LastOrDefault(one => one.IsOwn);
        var (answers, isComplete) = await group.AskAsync(raft, check?.Index ?? 0, stopping).ConfigureAwait(false);
        var status = raft.Status;
        if (check is { Digest: not null })
        {
            Decide(seen, check, answers, isComplete, LeaderOf(status));
        }
        else if (!_hadLeader && TimeoutsSince(_begin) > PeerFindings.SilentTimeouts)
        {
            group.Trust.Raise(TrustEvent.NoLeader, seen: seen);
        }
        else if (check is null && status.AppliedIndex >= status.LastIndex)
        {
            _needsCheck |= TimeoutsSince(_proposedAt) > 1;
        }
    }

    private void Decide(
        TrustStatus seen, StateCheck check, Dictionary<ulong, DigestAnswer> all, bool isComplete, ulong leader)
    {
        var serving = all.Values.Where(answer => answer.Serves).ToArray();
        var paths = serving.Where(answer => !answer.Digest.IsEmpty).Select(PathOf).ToArray();
        var findings = new PeerFindings(
            Agrees: paths.Contains(null, StringComparer.Ordinal) || CannotCompare(),
            Differs: paths.Length > 0,
            Serves: serving.Length > 0,
            isComplete,
            IsPending: all.Values.Any(answer => answer.IsPending),
            Precedes: all.Any(one => one.Value.Trust.Compares && PathOf(one.Value) is not null && Precedes(one)),
            TimeoutsSince(_checkedAt ??= host.Time.GetTimestamp()));
        if (findings.AfterComparison == TrustEvent.Found)
        {
            var detail = $"{seen.Cause} After entry {check.Index}, the state differs from theirs at {paths[0]}.";
            group.Trust.Raise(TrustEvent.Found, Doubts.Differs, detail, seen);
        }
        else if (findings.AfterComparison is { } happened)
        {
            var doubts = all.Values.Where(answer => answer.Build == group.Rules.Build)
                .Aggregate(Doubts.None, (sum, answer) => sum | (answer.Trust.Causes & ~Doubts.Disputed));
            var isDisputed = all.Values.Any(answer => answer.Trust.IsDisputed);
            group.Trust.Raise(happened, isDisputed ? doubts | Doubts.Disputed : doubts, seen: seen);
        }

        // The serving replicas have skipped the entry, or forgotten it.
        _needsCheck |= findings is { Serves: true, Differs: false, IsPending: false } && TimeoutsSince(_proposedAt) > 1;

        string? PathOf(DigestAnswer answer) => check.Digest?.FindDifference(answer.Digest.Span);

        // A large state on disk has no digest for this check, so the next regular one compares it.
        bool CannotCompare() => group.IsDurable
            ? paths.Length == 0 && all.Values.Any(answer => answer.Serves
                || (answer.Trust.Serves && check.Digest?.Bytes.IsEmpty == true))
            : serving.Length > 0 && group.Trust.Facts.Loss is not null;

        // A replica that has kept its build decides first. Among equals, the leader does.
        bool Precedes(KeyValuePair<ulong, DigestAnswer> peer) =>
            seen.Trust.Has(Doubts.OfNewBuild) == peer.Value.Trust.Has(Doubts.OfNewBuild)
                ? peer.Key == leader
                : seen.Trust.Has(Doubts.OfNewBuild);
    }

    private async Task RepairAsync(
        IRaftGroup raft, TrustStatus seen, CancellationToken limit, CancellationToken stopping)
    {
        var (answers, isComplete) = await group.AskAsync(raft, index: 0, stopping).ConfigureAwait(false);
        var status = raft.Status;
        var serving = Array.FindAll(status.Configuration.Members.ToArray(), member =>
            status.Configuration.IsVoter(member.Replica) && answers.TryGetValue(member.Store.Value, out var answer)
            && answer.Serves);
        var findings = default(PeerFindings) with
        {
            Serves = serving.Length > 0,
            IsComplete = isComplete,
            IsPending = answers.Values.Any(answer => answer.IsPending || answer.Trust.State == TrustState.Comparing),

            // The majority that has outvoted this replica serves when it is back, so no operator must act.
            Timeouts = seen.Trust.Has(Doubts.Outvoted) ? 0 : TimeoutsSince(_begin),
        };
        var leaderServes = Array.Exists(serving, member => member.Replica == status.Leader);
        if (findings.ForWrongState is { } happened)
        {
            group.Trust.Raise(leaderServes ? TrustEvent.LeaderServes : happened, seen: seen);
        }

        if (status.IsLeader && serving.Length > 0)
        {
            var target = serving[(int)(host.NextRandom() % (ulong)serving.Length)].Replica;
            await LeaderHandOver.RunAsync([(raft, target)], electionTimeout, host.Events, host.Time, limit)
                .ConfigureAwait(false);
        }
        else if (leaderServes && status.CommitIndex <= status.AppliedIndex)
        {
            // The snapshot must be newer than the wrong state. The opening of a session changes no state.
            await group.WakeAsync(limit).ConfigureAwait(false);
            await GuardedGroup.TryProposeAsync(raft, RequestFormat.EncodeOpen(), limit).ConfigureAwait(false);
        }
    }
}
