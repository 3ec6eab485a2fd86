using Sampan.Base;

namespace Sampan.Json;

/// <summary>Fast hashes that find accidental differences. Their values are stored, and must never change.</summary>
internal static class Hash64
{
    /// <summary>Combines two hashes. Their order matters.</summary>
    public static ulong Join(ulong first, ulong second)
    {
        var mixed = (first * 0x9E3779B97F4A7C15) + second + 1;
        mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return mixed ^ (mixed >> 31);
    }

    /// <summary>Combines a hash with bytes.</summary>
    public static ulong Join(ulong first, ReadOnlySpan<byte> bytes) =>
        Join(first, ((ulong)bytes.Length << 32) | Crc32C.Of(bytes));

    /// <summary>Returns the hash of a name.</summary>
    public static ulong Of(string name) => name.Aggregate(0UL, (hash, letter) => Join(hash, letter));
}
