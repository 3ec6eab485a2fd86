namespace Sampan.Members;

/// <summary>What the groups and the settings of an embedded store say about its address.</summary>
/// <param name="HasPeers">Whether its groups have the address of another store, which it would connect to.</param>
/// <param name="HasUnannouncedAddress">Whether its groups know it only at other addresses than the given one.</param>
/// <param name="ListsPeer">Whether its settings have the address that its groups have for another store.</param>
internal readonly record struct CopyFacts(bool HasPeers, bool HasUnannouncedAddress, bool ListsPeer)
{
    /// <summary>
    /// Whether the store is a copy for another cluster. While the original is stopped, the copy would take its place.
    /// Only the settings can tell it from a store that has moved, as for a member of <c>sampan server</c>.
    /// </summary>
    public bool IsCopy => HasPeers && HasUnannouncedAddress && !ListsPeer;
}
