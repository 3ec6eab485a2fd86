using Sampan.Base;

namespace Sampan.Regions.Protocol;

/// <summary>An amount that a write adds to a key, whose number must be within two bounds.</summary>
/// <param name="Amount">What it adds.</param>
/// <param name="Least">The lowest number to which it may be added.</param>
/// <param name="Most">The highest one.</param>
internal readonly record struct Addition(long Amount, long Least = long.MinValue, long Most = long.MaxValue)
{
    /// <summary>Decodes what <see cref="Encode"/> returned.</summary>
    public static Addition Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return unchecked(new((long)reader.UInt64(), (long)reader.UInt64(), (long)reader.UInt64()));
    }

    /// <summary>Encodes its three numbers (8 each).</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter(3 * sizeof(long));
        writer.UInt64(unchecked((ulong)Amount), unchecked((ulong)Least), unchecked((ulong)Most));
        return writer.Finish();
    }
}
