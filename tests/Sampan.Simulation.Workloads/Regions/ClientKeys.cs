using Sampan.Base;

namespace Sampan.Simulation.Regions;

/// <summary>The keys of clients, each a letter. Ranges of regions begin and end at them.</summary>
internal static class ClientKeys
{
    /// <summary>The key of a counter.</summary>
    public const string Counter = "g";

    /// <summary>Keys with a value that clients replace.</summary>
    public static IReadOnlyList<string> Registers { get; } = ["a", "c", "e", "h", "j", "l"];

    /// <summary>Keys with a list to which clients append. Two neighbors often change together.</summary>
    public static IReadOnlyList<string> Lists { get; } = ["b", "d", "f", "i", "k"];

    /// <summary>All keys in their order.</summary>
    public static IReadOnlyList<string> All { get; } =
        [.. Registers.Concat(Lists).Append(Counter).Order(StringComparer.Ordinal)];

    /// <summary>Draws a key.</summary>
    public static byte[] Any(Prng prng) => ((Bytes)All[prng.NextBelow(All.Count)]).ToArray();
}
