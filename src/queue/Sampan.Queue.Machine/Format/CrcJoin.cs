namespace Sampan.Queue.Machine.Format;

/// <summary>Computes the CRC-32C of two parts from their own CRCs, so that a batch is not read a second time.</summary>
internal static class CrcJoin
{
    private const uint Polynomial = 0x82F63B78;

    // x^(8 * 2^i) modulo the polynomial, with reflected bits. A multiplication by it appends 2^i bytes of zeros.
    private static ReadOnlySpan<uint> Powers =>
    [
        0x00800000, 0x00008000, 0x82F63B78, 0x6EA2D55C, 0x18B8EA18, 0x510AC59A, 0xB82BE955,
        0xB8FDB1E7, 0x88E56F72, 0x74C360A4, 0xE4172B16, 0x0D65762A, 0x35D73A62, 0x28461564,
        0xBF455269, 0xE2EA32DC, 0xFE7740E6, 0xF946610B, 0x3C204F8F, 0x538586E3, 0x59726915,
    ];

    /// <summary>Returns the CRC of both parts. The second part is shorter than 2 MiB.</summary>
    public static uint Of(uint first, uint second, int secondBytes)
    {
        for (var i = 0; secondBytes >> i != 0; i++)
        {
            if (((secondBytes >> i) & 1) != 0)
            {
                first = Multiply(first, Powers[i]);
            }
        }

        return first ^ second;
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
