namespace Sampan.Linearizability.Search;

/// <summary>
/// Pseudo-random constants for Zobrist hashing (1970): the hash of a set is the XOR of its members' constants, so
/// adding or removing a member takes O(1). The finalizer of splitmix64 computes them. A table for a million operations
/// would not fit into the processor's cache. Collisions only cost an additional comparison.
/// </summary>
internal static class Zobrist
{
    /// <summary>The constant of the operation with this index.</summary>
    public static ulong OfOperation(int index) => Mix((ulong)index + 1);

    /// <summary>The constant of a state, from another sequence than those of operations.</summary>
    public static ulong OfState(int state) => Mix(((ulong)state + 1) << 32);

    private static ulong Mix(ulong z)
    {
        z *= 0x9E3779B97F4A7C15UL;
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9UL;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EBUL;
        return z ^ (z >> 31);
    }
}
