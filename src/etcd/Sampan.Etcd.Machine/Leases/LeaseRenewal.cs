namespace Sampan.Etcd.Machine.Leases;

/// <summary>The response to a renewal.</summary>
/// <param name="Revision">The revision at which the leases existed.</param>
/// <param name="Term">The term of the renewal.</param>
/// <param name="Ttls">
/// The time to live of each lease in seconds; 0 if it does not exist; or <see cref="NeedsLog"/>.
/// </param>
internal readonly record struct LeaseRenewal(long Revision, ulong Term, ReadOnlyMemory<long> Ttls)
{
    /// <summary>
    /// The leader has already proposed the end of the lease. So the renewal needs an entry too, and the one that is
    /// first in the log wins.
    /// </summary>
    public const long NeedsLog = -1;
}
