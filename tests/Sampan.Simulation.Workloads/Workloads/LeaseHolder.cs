using Sampan.Base;
using Sampan.Model;

namespace Sampan.Simulation.Workloads;

/// <summary>A client that holds a lease, and from time to time a lock or an election with it.</summary>
internal sealed class LeaseHolder(GroupId group, int number)
{
    /// <summary>The group.</summary>
    public GroupId Group => group;

    /// <summary>The number of the client.</summary>
    public int Number => number;

    /// <summary>The lease; 0 if it has none.</summary>
    public long Lease { get; set; }

    /// <summary>Until when the lease certainly exists, in global time.</summary>
    public Instant ValidUntil { get; set; }

    /// <summary>Its lock or election; null if it has none.</summary>
    public QueueUser? Queue { get; set; }

    /// <summary>Forgets the lease and what it had.</summary>
    public void Forget() => (Lease, Queue, ValidUntil) = (0, null, Instant.Zero);
}
