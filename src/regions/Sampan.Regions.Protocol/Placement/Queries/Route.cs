using System.Text.Json.Serialization;
using Sampan.Placement.State;

namespace Sampan.Placement.Queries;

/// <summary>
/// Where a region is. Clients keep, for each key, the route with the highest version.
/// </summary>
internal sealed class Route
{
    /// <summary>The number of the region (<see cref="RegionNumber"/>).</summary>
    public required ulong Region { get; init; }

    /// <summary>The version of the range. A new owner of a key has a higher one than the owner before.</summary>
    public required ulong Version { get; init; }

    /// <summary>The range; null if the region is empty now.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public KeyBounds? Keys { get; init; }

    /// <summary>The store of its leader, when it was reported.</summary>
    public required ulong Leader { get; init; }

    /// <summary>The stores of its voters.</summary>
    public required ulong[] Voters { get; init; }

    /// <summary>The stores of its learners.</summary>
    public required ulong[] Learners { get; init; }
}
