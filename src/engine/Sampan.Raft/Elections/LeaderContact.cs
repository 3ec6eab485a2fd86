using Sampan.Base;

namespace Sampan.Raft.Elections;

/// <summary>
/// Decides whether a replica refuses votes because of time: it had contact with a leader within T, or it restarted
/// recently and may have forgotten a contact that a leader's lease relies on. In the first period after a start, the
/// larger of the old and the new T applies.
/// </summary>
internal sealed class LeaderContact
{
    private readonly TimeSpan _timeout;
    private readonly Instant _firstPeriodEnd;
    private readonly bool _startedWithTerm;
    private readonly bool _grantsLeases;
    private bool _any;

    /// <summary>No contact yet, from a start at <paramref name="startedAt"/>.</summary>
    public LeaderContact(ReplicaOptions options, bool startedWithTerm, Instant startedAt)
    {
        _timeout = options.ElectionTimeout;
        SilenceLength = options.StoredElectionTimeout > _timeout ? options.StoredElectionTimeout : _timeout;
        _firstPeriodEnd = startedAt.After(SilenceLength);
        _startedWithTerm = startedWithTerm;
        _grantsLeases = options.LeaseReads;
    }

    /// <summary>How long a restarted replica refuses votes and does not campaign.</summary>
    public TimeSpan SilenceLength { get; }

    /// <summary>Until when the start is a reason to refuse votes.</summary>
    public Instant SilenceEnd => _startedWithTerm ? _firstPeriodEnd : Instant.Zero;

    /// <summary>The last contact with a leader.</summary>
    public Instant Last { get; private set; }

    /// <summary>Whether a replica with this patience still waits for its leader, although T has passed.</summary>
    public bool IsAwaited(TimeSpan patience, Instant now) =>
        _any && patience > TimeSpan.Zero && now < Last.After(_timeout + patience);

    /// <summary>Records contact with a leader.</summary>
    public void Note(Instant now)
    {
        Last = now;
        _any = true;
    }

    /// <summary>Forgets the contact.</summary>
    public void Forget() => _any = false;

    /// <summary>
    /// Forgets the contact because the leader's process has probably ended. Returns false if this is not allowed: the
    /// leader may still run, and rely on a lease that this replica granted.
    /// </summary>
    public bool TryForgetStopped()
    {
        _any &= _grantsLeases;
        return !_grantsLeases;
    }

    /// <summary>Whether the start is so recent that votes are refused.</summary>
    public bool IsSilent(Instant now) => _startedWithTerm && now < _firstPeriodEnd;

    /// <summary>Whether the replica had contact with a leader within T.</summary>
    public bool IsFresh(Instant now)
    {
        var timeout = now < _firstPeriodEnd ? SilenceLength : _timeout;
        return _any && now < Last.After(timeout);
    }
}
