namespace Sampan.Simulation.Workloads;

/// <summary>What clients do with their leases.</summary>
internal interface ILeaseClients
{
    /// <summary>A client begins. Its lease can end and be replaced at any time.</summary>
    void Start(LeaseHolder holder);

    /// <summary>The clients finish what they have begun.</summary>
    void Stop();

    /// <summary>Whether a client needs its lease after <see cref="Stop"/>.</summary>
    bool NeedsLease(LeaseHolder holder);

    /// <summary>Whether nothing is left to do, for any client.</summary>
    bool HaveAllEnded();

    /// <summary>Says what is left to do.</summary>
    string Describe();
}
