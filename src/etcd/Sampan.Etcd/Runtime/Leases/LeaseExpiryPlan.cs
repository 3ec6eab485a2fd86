using Sampan.Etcd.Machine.Leases;

namespace Sampan.Etcd.Runtime.Leases;

/// <summary>
/// Decides which commands a leader proposes to end expired leases. The caller restricts them to the term, so that a
/// former leader ends nothing. One caller at a time.
/// </summary>
/// <remarks>
/// A renewal that reaches a member before the deadline must win, even if the disks are slow:
/// <list type="number">
/// <item>After the deadline, an empty command shows that the log works.</item>
/// <item>Renewals that waited meanwhile get a delay to arrive. They move the deadline.</item>
/// <item>The command that ends a lease follows. From then on, renewals need the log, and the first entry wins.</item>
/// </list>
/// </remarks>
internal sealed class LeaseExpiryPlan
{
    // Each command keeps the state machine busy for about a millisecond.
    private const int LeasesPerCommand = 256;
    private const int KeysPerCommand = 1_000;

    // More would delay the thread that applies commands, which needs the deadlines too.
    private const int VisitsMax = 1_000;

    private readonly LeaseClock _clock;
    private readonly TimeSpan _delay;
    private readonly List<LeaseRecord> _expired = [];

    // When the leader proposed the empty command, and when it was applied. Leases that expired before can end.
    private (ulong Term, TimeSpan ProposedAt, TimeSpan? AppliedAt)? _proof;

    /// <summary>Creates a plan for these deadlines.</summary>
    public LeaseExpiryPlan(LeaseClock clock, TimeSpan delay)
    {
        _clock = clock;
        _delay = delay;
    }

    /// <summary>Returns the next command for the leader of a term; null if there is nothing to do now.</summary>
    public byte[]? Next(ulong term)
    {
        var now = _clock.Now;
        if (_proof is { } proof && proof.Term == term && proof.AppliedAt is { } appliedAt)
        {
            if (now - appliedAt < _delay)
            {
                return null;
            }

            if (Find(proof.ProposedAt, LeasesPerCommand, mustEnd: true))
            {
                return LeaseCodec.EncodeExpiry(KeysPerCommand, [.. _expired]);
            }
        }

        _proof = null;
        if (!Find(now, countMax: 1, mustEnd: false))
        {
            return null;
        }

        _proof = (term, now, null);
        return LeaseCodec.EncodeExpiry(KeysPerCommand, []);
    }

    /// <summary>This store applied the last command.</summary>
    public void Applied()
    {
        if (_proof is { AppliedAt: null } proof)
        {
            _proof = proof with { AppliedAt = _clock.Now };
        }
    }

    private bool Find(TimeSpan until, int countMax, bool mustEnd)
    {
        while (!_clock.TryFindExpired(until, countMax, VisitsMax, mustEnd, _expired))
        {
            // Others can use the clock between two calls.
        }

        return _expired.Count > 0;
    }
}
