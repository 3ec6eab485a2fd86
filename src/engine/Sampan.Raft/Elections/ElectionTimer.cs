using Sampan.Base;
using Sampan.Model;

namespace Sampan.Raft.Elections;

/// <summary>
/// Decides when a replica without a leader campaigns: after T plus a random part of a quarter of T. After each failed
/// round the random range doubles, up to T, and only the random part is waited. The narrow first range keeps failover
/// near T; the doubling resolves split votes. Slow disks extend a round, see <see cref="VoteLatency"/>.
/// </summary>
internal sealed class ElectionTimer
{
    // In this time, any other voter that can win does so.
    private const double LastResortTimeouts = 2.5;

    private readonly Prng _prng;
    private readonly TimeSpan _timeout;
    private readonly TimeSpan _firstSpread;
    private TimeSpan _spread;

    // How long voters with a higher priority go first, and when that time ends. It begins when the timer first fires.
    private TimeSpan _priorityDelay;
    private Instant _turn = Instant.Never;

    // Until then, pre-votes are repeated quickly, because the others may get the evidence against the leader later.
    private Instant _quickUntil;

    /// <summary>A timer that has not been started.</summary>
    public ElectionTimer(TimeSpan timeout, Prng prng)
    {
        _prng = prng;
        _timeout = timeout;
        _firstSpread = timeout / 4;
        _spread = _firstSpread;
        Pauses = new OwnPauses(timeout);
        Votes = new VoteLatency(timeout);
    }

    /// <summary>The recent pauses of this replica.</summary>
    public OwnPauses Pauses { get; }

    /// <summary>How long the votes of the current election take.</summary>
    public VoteLatency Votes { get; }

    /// <summary>Whether a round of votes is open. Between two rounds, a candidate still counts late votes.</summary>
    public bool IsRoundOpen { get; private set; }

    /// <summary>When it fires next.</summary>
    public Instant Deadline { get; private set; } = Instant.Never;

    /// <summary>Restarts the timer after a leader's message, or for a replica that may not campaign yet.</summary>
    public void Restart(Instant now)
    {
        _spread = _firstSpread;
        _quickUntil = Instant.Zero;
        Votes.Reset();
        Deadline = now.After(_timeout + _prng.NextBelow(_spread));
    }

    /// <summary>Postpones a timer that is due, while a vote is being synced or after a recent pause.</summary>
    public bool MaybeWaitLonger(LeaderContact contact, RoleState state)
    {
        if (Votes.IsSyncing)
        {
            Deadline = state.Now.After(_timeout);
            return true;
        }

        var patience = Pauses.GetPatience(state.Now);
        if (state.Leader == ReplicaId.None || !contact.IsAwaited(patience, state.Now))
        {
            return false;
        }

        Restart(contact.Last.After(patience));
        return true;
    }

    /// <summary>Waits only the random part, because no leader existed before.</summary>
    public void StartSoon(Instant now) => Deadline = now.After(_prng.NextBelow(_spread));

    /// <summary>
    /// The leader's process ended: the voters campaign one after the other, all within the first range.
    /// </summary>
    public void LeaderStopped(Instant now, CampaignOrder order)
    {
        Invariant.Holds(order.Position < order.Voters);
        _quickUntil = now.After(_firstSpread);
        Deadline = Instant.Min(Deadline, now.After((_timeout / 128) + (_firstSpread * order.Position / order.Voters)));
    }

    /// <summary>Fires at the next tick.</summary>
    public void StartNow(Instant now) => Deadline = now;

    /// <summary>Starts a round of votes. It fails if it is not decided within the current range.</summary>
    public void RoundStarted(Instant now, bool isPreVote = false)
    {
        IsRoundOpen = true;

        // After votes, only the random wait resolves a split.
        _quickUntil = isPreVote ? _quickUntil : Instant.Zero;
        Deadline = now.After(now < _quickUntil ? _timeout / 32 : _spread);
    }

    /// <summary>A round ended without a leader.</summary>
    public void RoundFailed(Instant now)
    {
        IsRoundOpen = false;
        if (now < _quickUntil)
        {
            Deadline = now.After(_prng.NextBelow(_timeout / 64));
            return;
        }

        _spread = Backoff.Next(_spread, _firstSpread, _timeout);

        // A candidate that has lost must not depose the winner, whose last votes may still wait for their syncs.
        Deadline = Instant.Max(now, Votes.ExpectedEnd).After(_prng.NextBelow(_spread));
    }

    /// <summary>
    /// The replica's term and vote are durable. If it has just voted, the round begins now: a candidate waits for the
    /// other votes, and a voter waits for its candidate to win.
    /// </summary>
    public void VoteDurable(Instant now, bool isCandidate)
    {
        if (Votes.IsSyncing)
        {
            var usual = isCandidate ? _spread : _firstSpread + _prng.NextBelow(_spread);
            Deadline = now.After(usual + Votes.Synced(now));
        }
    }

    /// <summary>No deadline: this replica may not campaign, or leads.</summary>
    public void Stop()
    {
        IsRoundOpen = false;
        Deadline = Instant.Never;
    }

    /// <summary>
    /// Ranks a replica for the next election, after a leader was elected or the configuration changed. The replica
    /// waits T/3 for each higher priority among the voters, except the leader, whose failure causes that election.
    /// Priority 0 campaigns much later, but it does, because no other voter may have a log that is long enough.
    /// </summary>
    public void Rank(int priority, ReplicaId leader, Configuration configuration)
    {
        _turn = Instant.Never;
        _priorityDelay = priority <= 0 ? _timeout * LastResortTimeouts : TimeSpan.Zero;
        for (var higher = NextAbove(priority); higher is { } found; higher = NextAbove(found))
        {
            // The timers of all voters fire within the first range, which is shorter.
            _priorityDelay += _timeout / 3;
        }

        int? NextAbove(int lower)
        {
            int? next = null;
            foreach (var member in configuration.Members)
            {
                if (member.Priority > lower && member.Replica != leader
                    && configuration.IsIncomingVoter(member.Replica))
                {
                    next = Math.Min(next ?? int.MaxValue, member.Priority);
                }
            }

            return next;
        }
    }

    /// <summary>Postpones a campaign until the voters with a higher priority have had their turn.</summary>
    public bool MaybeWaitForTurn(Instant now)
    {
        _turn = Instant.Min(_turn, now.After(_priorityDelay));
        if (_turn <= now)
        {
            return false;
        }

        Deadline = Instant.Min(_turn, now.After(_timeout));
        return true;
    }
}
