using System.Runtime.InteropServices;

namespace Sampan.Mvcc;

/// <summary>
/// Copies bytes that can stay in use for long, such as the changes that wait for a watcher. Otherwise, each of them
/// would keep the part of the tree around it in memory.
/// </summary>
internal static class OwnMemory
{
    // An array with less than this many other bytes needs no copy.
    private const int OtherBytesMax = 64;

    /// <summary>Returns a version whose key and value are in arrays of their own.</summary>
    public static KeyVersion Of(in KeyVersion version) =>
        version with { Key = Of(version.Key), Value = Of(version.Value) };

    private static ReadOnlyMemory<byte> Of(ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetArray(bytes, out var part) && part.Array?.Length < part.Count + OtherBytesMax
            ? bytes
            : bytes.ToArray();
}
