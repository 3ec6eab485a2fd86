namespace Sampan.Outbox;

/// <summary>Why a message has its tenant.</summary>
internal enum TenantChoice
{
    /// <summary>
    /// It is the tenant of the request or the call. In an outbox, the owner of the database replaces it.
    /// </summary>
    Inherited = 0,

    /// <summary>
    /// The code has entered the tenant, but has opened the database itself. If their tenants differ, it is unknown
    /// which one the code means.
    /// </summary>
    Entered = 1,

    /// <summary>The options name the tenant, or transactional code has entered it.</summary>
    Stated = 2,
}
