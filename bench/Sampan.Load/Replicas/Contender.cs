namespace Sampan.Load.Replicas;

/// <summary>One side of a comparison of embedded clusters.</summary>
/// <param name="Name">The name in the results.</param>
/// <param name="System">What the members run: sampan, typed, keys or dotnext; null for another program.</param>
/// <param name="Assembly">The build of this program that runs the members, or the other program.</param>
/// <param name="HasDefaults">Whether the members run without this program's settings of the runtime.</param>
internal sealed record Contender(string Name, string? System, string Assembly, bool HasDefaults)
{
    /// <summary>The number of keys.</summary>
    public int Keys { get; init; }
}
