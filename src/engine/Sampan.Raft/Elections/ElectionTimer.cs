using Sampan.Base;
using Sampan.Model;

namespace Sampan.Raft.Elections;

/// <summary>
/// Decides when a replica without a leader campaigns: after T plus a random part of a quarter of T. After each failed
/// round the random range doubles, up to T, and only the random part is waited. The narrow first range keeps failover
/// near T; the doubling resolves split votes.
/// </summary>
internal sealed class ElectionTimer
{
    // About three election timeouts, in which any other voter that can win does so.
    private const int LastResortRounds = 8;

    private readonly Prng _prng;
    private readonly TimeSpan _timeout;
    private readonly TimeSpan _firstSpread;
    private TimeSpan _spread;
    private int _targetPriority;
    private int _missedRounds;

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
    }

    /// <summary>The recent pauses of this replica.</summary>
    public OwnPauses Pauses { get; }

    /// <summary>When it fires next.</summary>
    public Instant Deadline { get; private set; } = Instant.Never;

    /// <summary>Restarts the timer after a leader's message or a granted vote.</summary>
    public void Restart(Instant now)
    {
        _spread = _firstSpread;
        _quickUntil = Instant.Zero;
        Deadline = now.After(_timeout + _prng.NextBelow(_spread));
    }

    /// <summary>Postpones a timer that is due, if the follower has recently been paused.</summary>
    public bool MaybeWaitLonger(LeaderContact contact, RoleState state)
    {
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
    /// The leader's process ended: the voters campaign one after the other, all within the first range. The leader's
    /// priority no longer counts.
    /// </summary>
    public void LeaderStopped(Instant now, CampaignOrder order)
    {
        Invariant.Holds(order.Position < order.Voters);
        _targetPriority = Math.Min(_targetPriority, order.HighestPriority);
        _quickUntil = now.After(_firstSpread);
        Deadline = Instant.Min(Deadline, now.After((_timeout / 128) + (_firstSpread * order.Position / order.Voters)));
    }

    /// <summary>Fires at the next tick.</summary>
    public void StartNow(Instant now) => Deadline = now;

    /// <summary>Starts a round of votes. It fails if it is not decided within the current range.</summary>
    public void RoundStarted(Instant now, bool isPreVote = false)
    {
        // After votes, only the random wait resolves a split.
        _quickUntil = isPreVote ? _quickUntil : Instant.Zero;
        Deadline = now.After(now < _quickUntil ? _timeout / 32 : _spread);
    }

    /// <summary>A round ended without a leader.</summary>
    public void RoundFailed(Instant now)
    {
        if (now < _quickUntil)
        {
            Deadline = now.After(_prng.NextBelow(_timeout / 64));
            return;
        }

        _spread = TimeSpan.FromTicks(Math.Min(_spread.Ticks * 2, _timeout.Ticks));
        Deadline = now.After(_prng.NextBelow(_spread));
    }

    /// <summary>
    /// Delays the campaign so that voters with a higher priority, which all fire within the first range, go first.
    /// </summary>
    public void DelayCampaign(Instant now) => Deadline = now.After(_firstSpread + _prng.NextBelow(_spread));

    /// <summary>No deadline: this replica may not campaign, or leads.</summary>
    public void Stop() => Deadline = Instant.Never;

    /// <summary>
    /// Starts again with the highest priority, after a leader was elected or the configuration changed.
    /// </summary>
    public void ResetPriority(Configuration configuration)
    {
        _targetPriority = configuration.HighestPriority();
        _missedRounds = 0;
    }

    /// <summary>
    /// Whether a voter of this priority campaigns now (priority election, as in SOFAJRaft). A voter below the target
    /// skips its first round; after every second one the target decreases by a fifth, by 10 at least, down to 1.
    /// Priority 0 campaigns some rounds after that, because no other voter may have a log that is long enough.
    /// </summary>
    public bool MayCampaign(int priority)
    {
        if (priority <= 0 && _targetPriority <= 1)
        {
            _missedRounds = Math.Min(_missedRounds + 1, LastResortRounds);
            return _missedRounds == LastResortRounds;
        }

        if (priority >= _targetPriority)
        {
            return true;
        }

        _missedRounds++;
        if (_missedRounds == 1)
        {
            return false;
        }

        _missedRounds = 0;
        _targetPriority = Math.Max(1, _targetPriority - Math.Max(10, _targetPriority / 5));
        return priority >= _targetPriority;
    }
}
