namespace Sampan.Etcd.Machine.Leases;

/// <summary>A lease as the group replicates it. It has no deadline, because a state machine has no clock.</summary>
/// <param name="Id">The ID; never 0.</param>
/// <param name="Ttl">The granted time to live in seconds.</param>
/// <param name="RenewedAt">
/// The log index of its grant or last renewal. It also distinguishes the lease from an earlier one with the same ID.
/// </param>
internal readonly record struct LeaseRecord(long Id, long Ttl, ulong RenewedAt)
{
    /// <summary>The maximum time to live in seconds, as in etcd.</summary>
    public const long TtlMax = 9_000_000_000;
}
