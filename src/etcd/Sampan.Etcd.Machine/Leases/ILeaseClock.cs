using Sampan.Etcd.Machine.Watches;

namespace Sampan.Etcd.Machine.Leases;

/// <summary>
/// Receives every change of the leases that this store applies, in order, so that it can keep their deadlines. The
/// rules are those of <see cref="IRevisionObserver"/>. On the leader, it also answers queries about the deadlines.
/// </summary>
internal interface ILeaseClock
{
    /// <summary>The leases are now exactly these: the state is new, or a snapshot replaced it.</summary>
    void OnReset(IReadOnlyList<LeaseRecord> leases);

    /// <summary>A lease was granted.</summary>
    void OnGranted(LeaseRecord lease);

    /// <summary>Leases were renewed at this log index. An ID can occur twice, or belong to no lease.</summary>
    void OnRenewed(ReadOnlySpan<long> leases, ulong index);

    /// <summary>A lease and its keys were deleted, because it expired or at the request of a client.</summary>
    void OnEnded(long lease, bool hasExpired);

    /// <summary>
    /// This store leads, and clients keep these leases alive. Returns for each what <see cref="LeaseRenewal.Ttls"/>
    /// contains.
    /// </summary>
    long[] KeepAlive(ReadOnlySpan<long> leases);

    /// <summary>
    /// This store leads in a term. Returns the time until a lease expires; null if it does not exist.
    /// </summary>
    TimeSpan? RemainingOf(long lease, ulong term);
}
