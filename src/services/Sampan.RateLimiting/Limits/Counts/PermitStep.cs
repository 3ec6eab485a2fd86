using Sampan.Quotas;

namespace Sampan.Limits.Counts;

/// <summary>The next thing to do for the waiting requests of a partition.</summary>
/// <param name="Requests">The requests that it serves.</param>
internal abstract record PermitStep(List<PermitRequest> Requests)
{
    /// <summary>The times of the permits, if it stores any.</summary>
    public PermitTerm Term { get; init; }

    /// <summary>Stores permits with a transaction whose only put is this key.</summary>
    internal sealed record WriteEtcdKey(List<PermitRequest> Requests, string Key, EtcdTransaction Transaction)
        : PermitStep(Requests);

    /// <summary>Stores permits in the key-value store, if the key still has the revision.</summary>
    internal sealed record WriteKeyValue(List<PermitRequest> Requests, string Key, PermitRecord Record, long Revision)
        : PermitStep(Requests);

    /// <summary>Stores permits in the memory of this instance.</summary>
    internal sealed record Remember(List<PermitRequest> Requests, string Key, PermitRecord Record)
        : PermitStep(Requests);

    /// <summary>Reads a record of the key-value store.</summary>
    internal sealed record ReadKeyValue(List<PermitRequest> Requests, string Key) : PermitStep(Requests);

    /// <summary>Lets the marker last longer than the next permit.</summary>
    internal sealed record ExtendMarker(List<PermitRequest> Requests, EtcdTransaction Transaction)
        : PermitStep(Requests);
}
