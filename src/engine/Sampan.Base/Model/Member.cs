namespace Sampan.Model;

/// <summary>
/// A member of a configuration: the replica, its store, the store's incarnation if it is recorded, and its priority in
/// elections (0: leads only while no other voter can). A change of the priority alone is also a membership change.
/// </summary>
public readonly record struct Member(ReplicaId Replica, StoreId Store, Incarnation Incarnation, int Priority)
{
    /// <summary>The priority of a member without an explicit one.</summary>
    public const int DefaultPriority = 1;

    /// <summary>Creates a member with the default priority, without a recorded incarnation.</summary>
    public Member(ReplicaId replica, StoreId store)
        : this(replica, store, Incarnation.Unbound, DefaultPriority)
    {
    }

    /// <summary>
    /// The address at which the other stores connect to its store, as <c>host:port</c>; null if it is not recorded.
    /// Throws <see cref="ArgumentException"/> if it is not one (<see cref="StoreAddress"/>).
    /// </summary>
    public string? Address
    {
        get;
        init => field = value is null || StoreAddress.TryParse(value, out _)
            ? value
            : throw new ArgumentException(
                $"'{value}' is not an address: it must be host:port, with at most {StoreAddress.BytesMax} bytes",
                nameof(value));
    }
}
