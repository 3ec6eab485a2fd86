using Sampan.Base;
using Sampan.Model;

namespace Sampan.Placement.Steps;

/// <summary>
/// A region as a store with a replica of it sees it now. The state of the placement group can be older.
/// </summary>
internal sealed class PresentRegion
{
    /// <summary>The number of the region.</summary>
    public required ulong Region { get; init; }

    /// <summary>The store that sees it.</summary>
    public required ulong Store { get; init; }

    /// <summary>Its members.</summary>
    public required Configuration Members { get; init; }

    /// <summary>Its range; null if it is empty.</summary>
    public required KeyRange? Range { get; init; }

    /// <summary>Its estimated size.</summary>
    public required long Bytes { get; init; }

    /// <summary>The key that divides it in halves, with the keys that its split has moved; null if unknown.</summary>
    public ReadOnlyMemory<byte>? MiddleKey { get; init; }

    /// <summary>Whether it has an open move.</summary>
    public bool HasOpenMove { get; init; }

    /// <summary>Whether the last change of <see cref="Members"/> is not committed yet.</summary>
    internal bool HasUncommittedMembers { get; init; }

    /// <summary>Whether <see cref="Store"/> has a connection to another store.</summary>
    internal Func<ulong, bool> IsConnected { get; init; } = _ => true;

    /// <summary>The name of the region for messages.</summary>
    internal string Name => RegionNumber.NameOf(Region);
}
