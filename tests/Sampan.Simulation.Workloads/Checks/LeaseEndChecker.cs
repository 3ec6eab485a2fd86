using Sampan.Base;
using Sampan.Etcd.Machine.Leases;
using Sampan.Model;

namespace Sampan.Simulation.Checks;

/// <summary>
/// Checks that no lease of etcd's state machine expires early (I-77): neither before its time to live has passed since
/// its last renewal, nor before it has passed since the election of the leader that ends it.
/// </summary>
internal sealed class LeaseEndChecker
{
    private readonly GroupHistory _history;
    private readonly int _clockRatePpmMax;

    // When the first replica applied each grant and renewal, by the lease and the log index.
    private readonly Dictionary<(long Lease, ulong Index), Instant> _renewedAt = [];

    /// <summary>Creates the checker of a group whose stores have clocks with this maximum drift.</summary>
    public LeaseEndChecker(GroupHistory history, int clockRatePpmMax)
    {
        _history = history;
        _clockRatePpmMax = clockRatePpmMax;
    }

    /// <summary>The shortest time that passes while the clock of a store shows this one.</summary>
    public TimeSpan Shortest(long seconds) =>
        TimeSpan.FromSeconds(seconds) / (1_000_000 + _clockRatePpmMax) * 1_000_000;

    /// <summary>A replica applied a grant or a renewal at this index.</summary>
    public void Renewed(long lease, ulong index, Instant at)
    {
        var first = _renewedAt.GetValueOrDefault((lease, index), Instant.Never);
        _renewedAt[(lease, index)] = Instant.Min(first, at);
    }

    /// <summary>A replica applied the command by which a leader ended a lease.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="renewedIndex">The index of the last renewal in the log before the command.</param>
    /// <param name="position">The position of the command.</param>
    /// <param name="at">The time, in global time.</param>
    public void Expired(LeaseRecord lease, ulong renewedIndex, LogId position, Instant at)
    {
        var least = Shortest(lease.Ttl);
        if (_renewedAt.TryGetValue((lease.Id, renewedIndex), out var renewedAt) && at < renewedAt.After(least))
        {
            _history.Fail(
                "I-77", $"lease {lease.Id} was ended {at.Since(renewedAt).TotalMilliseconds} ms after its renewal at "
                + $"{renewedIndex}, by the command at {position}");
        }

        if (_history.LedFrom.TryGetValue(position.Term, out var ledFrom) && at < ledFrom.After(least))
        {
            _history.Fail(
                "I-77", $"lease {lease.Id} was ended {at.Since(ledFrom).TotalMilliseconds} ms after the election of "
                + $"the leader, by the command at {position}");
        }
    }
}
