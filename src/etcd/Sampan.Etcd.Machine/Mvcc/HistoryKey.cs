using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Mvcc;

/// <summary>
/// The key of a superseded version: the user's key, escaped so that no key is a prefix of another one (0 becomes 0 255,
/// the end is 0 1), and the mod revision, big-endian (8). So the versions of a key are adjacent and sorted by revision,
/// and the keys keep their order.
/// </summary>
internal static class HistoryKey
{
    /// <summary>The size of the revision.</summary>
    public const int RevisionBytes = 8;

    private const byte EscapedZero = 255;
    private const byte End = 1;

    /// <summary>Encodes a key and a revision.</summary>
    public static byte[] Encode(ReadOnlySpan<byte> key, long revision)
    {
        var zeros = key.Count((byte)0);
        var encoded = new byte[key.Length + zeros + 2 + RevisionBytes];
        var position = 0;
        foreach (var part in key)
        {
            encoded[position++] = part;
            if (part == 0)
            {
                encoded[position++] = EscapedZero;
            }
        }

        encoded[position + 1] = End;
        BinaryPrimitives.WriteInt64BigEndian(encoded.AsSpan(position + 2), revision);
        return encoded;
    }

    /// <summary>Encodes the position before all versions of keys at or after this one.</summary>
    public static byte[] EncodeStart(ReadOnlySpan<byte> key) => Encode(key, 0);

    /// <summary>Returns the position after all versions of the same key.</summary>
    public static byte[] Last(ReadOnlySpan<byte> encoded)
    {
        var last = encoded.ToArray();
        BinaryPrimitives.WriteInt64BigEndian(last.AsSpan(last.Length - RevisionBytes), long.MaxValue);
        return last;
    }

    /// <summary>Returns the mod revision of a version.</summary>
    public static long Revision(ReadOnlySpan<byte> encoded) =>
        BinaryPrimitives.ReadInt64BigEndian(encoded[^RevisionBytes..]);

    /// <summary>Whether two versions are of the same key.</summary>
    public static bool IsSameKey(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right) =>
        left[..^RevisionBytes].SequenceEqual(right[..^RevisionBytes]);

    /// <summary>Decodes the user's key. The result shares the memory if nothing was escaped.</summary>
    public static ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> encoded)
    {
        var isDecoded = TryDecode(encoded, out var key);
        Invariant.Holds(isDecoded);
        return key;
    }

    /// <summary>Decodes the user's key of data that was read from a snapshot; false if it is invalid.</summary>
    public static bool TryDecode(ReadOnlyMemory<byte> encoded, out ReadOnlyMemory<byte> key)
    {
        key = default;
        var length = encoded.Length - RevisionBytes - 2;
        if (length < 0 || encoded.Span[length] != 0 || encoded.Span[length + 1] != End)
        {
            return false;
        }

        var escaped = encoded.Span[..length];
        if (!escaped.Contains((byte)0))
        {
            key = encoded[..length];
            return true;
        }

        var decoded = new byte[length];
        var count = 0;
        for (var i = 0; i < length; i++)
        {
            decoded[count++] = escaped[i];
            if (escaped[i] == 0 && (++i >= length || escaped[i] != EscapedZero))
            {
                return false;
            }
        }

        key = decoded.AsMemory(0, count);
        return true;
    }
}
