using System.Buffers.Binary;
using System.Numerics;

namespace Sampan.Base;

/// <summary>
/// CRC-32C (Castagnoli; RFC 3720, B.4): reflected, with all bits set as initial value and final XOR. Uses the
/// processor's instruction if it has one, and a table otherwise. Both give the same results.
/// </summary>
internal static class Crc32C
{
    private const uint Polynomial = 0x82F63B78;

    // The processor computes three independent checksums in the time of one. Each gets a lane of this size.
    private const int LaneBytes = 4096;

    // x^(8 * 2^i) modulo the polynomial, with reflected bits. A multiplication by it appends 2^i bytes of zeros.
    private static ReadOnlySpan<uint> Powers =>
    [
        0x00800000, 0x00008000, 0x82F63B78, 0x6EA2D55C, 0x18B8EA18, 0x510AC59A, 0xB82BE955,
        0xB8FDB1E7, 0x88E56F72, 0x74C360A4, 0xE4172B16, 0x0D65762A, 0x35D73A62, 0x28461564,
        0xBF455269, 0xE2EA32DC, 0xFE7740E6, 0xF946610B, 0x3C204F8F, 0x538586E3, 0x59726915,
        0x734D5309, 0xBC1AC763, 0x7D0722CC, 0xD289CABE, 0xE94CA9BC, 0x05B74F3F, 0xA51E1F42,
        0x40000000, 0x20000000, 0x08000000,
    ];

    /// <summary>Returns the checksum of <paramref name="bytes"/>.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes) => Append(0, bytes);

    /// <summary>
    /// Continues a checksum: <paramref name="crc"/> is the checksum of the data before <paramref name="bytes"/>, or 0
    /// if there is none.
    /// </summary>
    public static uint Append(uint crc, ReadOnlySpan<byte> bytes)
    {
        var state = ~crc;
        for (; bytes.Length >= 3 * LaneBytes; bytes = bytes[(3 * LaneBytes)..])
        {
            state = AppendLanes(state, bytes);
        }

        while (bytes.Length >= sizeof(ulong))
        {
            state = BitOperations.Crc32C(state, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }

        foreach (var value in bytes)
        {
            state = BitOperations.Crc32C(state, value);
        }

        return ~state;
    }

    /// <summary>Returns the checksum of two parts from their own checksums.</summary>
    public static uint Join(uint first, uint second, int secondBytes)
    {
        for (var bits = secondBytes; bits != 0; bits &= bits - 1)
        {
            first = Multiply(first, Powers[BitOperations.TrailingZeroCount(bits)]);
        }

        return first ^ second;
    }

    private static uint AppendLanes(uint first, ReadOnlySpan<byte> bytes)
    {
        uint second = 0, third = 0;
        for (var i = 0; i < LaneBytes; i += sizeof(ulong))
        {
            var rest = bytes.Slice(i, (2 * LaneBytes) + sizeof(ulong));
            first = BitOperations.Crc32C(first, BinaryPrimitives.ReadUInt64LittleEndian(rest));
            second = BitOperations.Crc32C(second, BinaryPrimitives.ReadUInt64LittleEndian(rest[LaneBytes..]));
            third = BitOperations.Crc32C(third, BinaryPrimitives.ReadUInt64LittleEndian(rest[(2 * LaneBytes)..]));
        }

        return Join(Join(first, second, LaneBytes), third, LaneBytes);
    }

    private static uint Multiply(uint left, uint right)
    {
        uint product = 0;
        for (; left != 0; left <<= 1)
        {
            product ^= right * (left >> 31);
            right = (right >> 1) ^ (Polynomial * (right & 1));
        }

        return product;
    }
}
