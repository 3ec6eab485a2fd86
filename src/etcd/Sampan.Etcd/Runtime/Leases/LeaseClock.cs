using Sampan.Etcd.Machine.Leases;

namespace Sampan.Etcd.Runtime.Leases;

/// <summary>
/// The deadlines of the leases, by the monotonic clock of this store. A lease has its full time to live after its last
/// renewal here, and after this store noticed the current leader, because clients cannot renew leases while there is
/// none. Any thread.
/// </summary>
internal sealed class LeaseClock : ILeaseClock
{
    private readonly TimeProvider _time;
    private readonly long _createdAt;

    // Guards the fields below and the leases.
    private readonly Lock _gate = new();

    // Only the leader's deadlines count. It renews most leases without the log, so the deadlines of other stores are
    // too early. This does no harm, because a store that becomes the leader gives all leases their full time.
    private readonly Dictionary<long, TimedLease> _leases = [];

    // One item for each lease. A renewal does not move it. It moves when it is due and its lease is not.
    private readonly SortedSet<(TimeSpan At, long Lease)> _queue = [];
    private ulong _term;
    private TimeSpan _termBeganAt;
    private LeaseCounts _counts;

    /// <summary>Creates a clock without leases.</summary>
    public LeaseClock(TimeProvider time)
    {
        _time = time;
        _createdAt = time.GetTimestamp();
    }

    /// <summary>The numbers of leases.</summary>
    public LeaseCounts Counts
    {
        get
        {
            lock (_gate)
            {
                return _counts with { Current = _leases.Count };
            }
        }
    }

    /// <summary>The time since the creation of the clock.</summary>
    internal TimeSpan Now => _time.GetElapsedTime(_createdAt);

    /// <summary>Notices the leader of a term. If it is new, all leases get their full time to live.</summary>
    public void BeginTerm(ulong term)
    {
        var now = Now;
        lock (_gate)
        {
            if (term > _term)
            {
                (_term, _termBeganAt) = (term, now);
            }
        }
    }

    /// <summary>Returns the time until a lease expires, at least 0; null if it does not exist.</summary>
    public TimeSpan? RemainingOf(long lease)
    {
        var now = Now;
        lock (_gate)
        {
            return !_leases.TryGetValue(lease, out var found) ? null
                : DeadlineOf(found) is var deadline && deadline > now ? deadline - now
                : TimeSpan.Zero;
        }
    }

    /// <inheritdoc/>
    public TimeSpan? RemainingOf(long lease, ulong term)
    {
        BeginTerm(term);
        return RemainingOf(lease);
    }

    /// <inheritdoc/>
    public void OnReset(IReadOnlyList<LeaseRecord> leases)
    {
        var now = Now;
        lock (_gate)
        {
            _leases.Clear();
            _queue.Clear();
            foreach (var lease in leases)
            {
                Add(lease, now);
            }
        }
    }

    /// <inheritdoc/>
    public void OnGranted(LeaseRecord lease)
    {
        var now = Now;
        lock (_gate)
        {
            Add(lease, now);
            _counts.Granted++;
        }
    }

    /// <inheritdoc/>
    public void OnRenewed(ReadOnlySpan<long> leases, ulong index)
    {
        var now = Now;
        lock (_gate)
        {
            foreach (var lease in leases)
            {
                if (_leases.TryGetValue(lease, out var found))
                {
                    found.Record = found.Record with { RenewedAt = index };
                    (found.RenewedAt, found.IsEnding) = (now, false);
                    _counts.Renewed++;
                }
            }
        }
    }

    /// <inheritdoc/>
    public void OnEnded(long lease, bool hasExpired)
    {
        lock (_gate)
        {
            if (_leases.Remove(lease, out var ended))
            {
                _queue.Remove((ended.QueuedAt, lease));
            }

            _counts.Ended++;
            _counts.Expired += hasExpired ? 1 : 0;
        }
    }

    /// <inheritdoc/>
    public long[] KeepAlive(ReadOnlySpan<long> leases)
    {
        var now = Now;
        var ttls = new long[leases.Length];
        lock (_gate)
        {
            for (var i = 0; i < leases.Length; i++)
            {
                ttls[i] = KeepAlive(leases[i], now);
            }
        }

        return ttls;
    }

    /// <summary>
    /// Finds up to <paramref name="countMax"/> leases that expired until a point in time. They stay until the state
    /// machine ends them. Returns false after <paramref name="visitsMax"/> leases that were renewed; then the caller
    /// repeats the search.
    /// </summary>
    /// <param name="until">The point in time, by <see cref="Now"/>.</param>
    /// <param name="countMax">The maximum number of leases.</param>
    /// <param name="visitsMax">The maximum number of renewed leases.</param>
    /// <param name="mustEnd">
    /// Whether this store proposes their end. From now on, only the log can renew them.
    /// </param>
    /// <param name="expired">Gets the leases.</param>
    internal bool TryFindExpired(
        TimeSpan until, int countMax, int visitsMax, bool mustEnd, List<LeaseRecord> expired)
    {
        expired.Clear();
        List<TimedLease> renewed = [];
        lock (_gate)
        {
            foreach (var (at, lease) in _queue)
            {
                if (at > until || expired.Count == countMax || renewed.Count == visitsMax)
                {
                    break;
                }

                var found = _leases[lease];
                if (DeadlineOf(found) > until)
                {
                    renewed.Add(found);
                }
                else
                {
                    expired.Add(found.Record);
                }
            }

            foreach (var lease in renewed)
            {
                _queue.Remove((lease.QueuedAt, lease.Record.Id));
                Enqueue(lease);
            }

            var isComplete = renewed.Count < visitsMax;
            if (isComplete && mustEnd)
            {
                expired.ForEach(lease => _leases[lease.Id].IsEnding = true);
            }

            return isComplete;
        }
    }

    // The caller holds the lock, as for all methods below. Returns what LeaseRenewal.Ttls contains.
    private long KeepAlive(long lease, TimeSpan now)
    {
        if (!_leases.TryGetValue(lease, out var found))
        {
            return 0;
        }

        if (found.IsEnding)
        {
            return LeaseRenewal.NeedsLog;
        }

        found.RenewedAt = now;
        _counts.Renewed++;
        return found.Record.Ttl;
    }

    private void Add(LeaseRecord lease, TimeSpan now)
    {
        var added = new TimedLease { Record = lease, RenewedAt = now };
        _leases.Add(lease.Id, added);
        Enqueue(added);
    }

    private void Enqueue(TimedLease lease)
    {
        lease.QueuedAt = DeadlineOf(lease);
        _queue.Add((lease.QueuedAt, lease.Record.Id));
    }

    private TimeSpan DeadlineOf(TimedLease lease) =>
        (lease.RenewedAt > _termBeganAt ? lease.RenewedAt : _termBeganAt) + TimeSpan.FromSeconds(lease.Record.Ttl);

    private sealed class TimedLease
    {
        public LeaseRecord Record { get; set; }

        public TimeSpan RenewedAt { get; set; }

        public TimeSpan QueuedAt { get; set; }

        public bool IsEnding { get; set; }
    }
}
