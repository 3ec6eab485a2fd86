using Sampan.Tenants;

namespace Sampan.JobStorage;

/// <summary>A job or a trigger, which can belong to a tenant.</summary>
internal abstract class OwnedDocument(string path, ReadOnlyMemory<byte> value) : StoredDocument(path, value)
{
    /// <summary>The tenant for which it was scheduled.</summary>
    public Tenant? Tenant { get; protected init; }

    /// <summary>The name in its stored key.</summary>
    public abstract string StoredName { get; }

    /// <summary>The name without the suffix of its tenant.</summary>
    public string GivenName => TenantStamps.GivenName(StoredName, Tenant);
}
