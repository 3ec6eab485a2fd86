using Sampan.Base;

namespace Sampan.Durability;

/// <summary>The record with the key 0 (docs/internals/disk-format.md).</summary>
/// <param name="Index">The last applied index.</param>
/// <param name="TimeTicks">The time of that entry.</param>
/// <param name="Sessions">The sessions in format 1; null in format 2, where each has its own record.</param>
/// <param name="Results">The <see cref="Guarding.ResultTotals"/>.</param>
internal readonly record struct RecordHead(ulong Index, long TimeTicks, byte[]? Sessions, ReadOnlyMemory<byte> Results)
{
    /// <summary>Its key.</summary>
    public const long Key = 0;

    private const byte Format = 1;
    private const byte ExpandedFormat = 2;

    /// <summary>Decodes it, or throws an <see cref="InvalidDataException"/>. Null is a state without commits.</summary>
    public static RecordHead Decode(byte[]? bytes)
    {
        if (bytes is null)
        {
            return new(0, 0, new Sessions.SessionTable().Encode(), default);
        }

        var reader = new ByteReader(bytes);
        var format = reader.Byte();
        if (format is not (Format or ExpandedFormat))
        {
            throw new InvalidDataException(
                $"The records of the state have format {format}; this version of Sampan reads formats {Format} and "
                + $"{ExpandedFormat}.");
        }

        var index = reader.UInt64();
        var timeTicks = reader.Int64();
        byte[]? sessions = null;
        if (format == Format)
        {
            _ = reader.Flag();
            sessions = reader.Bytes().ToArray();
        }

        var head = new RecordHead(index, timeTicks, sessions, reader.Bytes());
        var isIntact = Crc32C.Of(bytes.AsSpan(0, bytes.Length - reader.Left)) == reader.UInt32() && reader.IsComplete;
        return isIntact ? head : throw StateRecords.Damaged(Key);
    }

    /// <summary>Encodes it.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte(Sessions is null ? ExpandedFormat : Format);
        writer.UInt64(Index);
        writer.Int64(TimeTicks);
        if (Sessions is not null)
        {
            writer.Flag(true); // Other records can have IDs.
            writer.Bytes(Sessions);
        }

        writer.Bytes(Results.Span);
        writer.UInt32(Crc32C.Of(writer.Written));
        return writer.Finish();
    }
}
