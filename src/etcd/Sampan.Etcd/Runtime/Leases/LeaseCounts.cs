namespace Sampan.Etcd.Runtime.Leases;

/// <summary>The numbers of leases that a store applied since its start, for metrics.</summary>
internal record struct LeaseCounts
{
    /// <summary>The leases that exist.</summary>
    public long Current { get; set; }

    /// <summary>The granted leases.</summary>
    public long Granted { get; set; }

    /// <summary>The renewals.</summary>
    public long Renewed { get; set; }

    /// <summary>The leases that ended, including those that expired.</summary>
    public long Ended { get; set; }

    /// <summary>The leases that expired.</summary>
    public long Expired { get; set; }
}
