using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Queue.Machine.Format;

namespace Sampan.Queue.Machine.State;

/// <summary>Encodes and searches the index of a file. A closed file ends with it, and the state has the rest.</summary>
internal static class FileIndex
{
    /// <summary>The size of an entry.</summary>
    public const int EntryBytes = 20;

    private const int Format = 1;

    /// <summary>Writes the number of entries, and the entries.</summary>
    public static void Write(ref FieldWriter writer, List<IndexEntry> index)
    {
        writer.Int32(index.Count);
        foreach (var entry in index)
        {
            writer.Int64(entry.Offset);
            writer.Int32(entry.PositionBytes);
            writer.Int64(entry.MaxTimestamp);
        }
    }

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static List<IndexEntry> Read(ref ByteReader reader)
    {
        var count = reader.Count();
        var index = new List<IndexEntry>(count);
        for (var i = 0; i < count; i++)
        {
            index.Add(new IndexEntry(reader.Int64(), reader.Int32(), reader.Int64()));
        }

        return index;
    }

    /// <summary>Returns the end of a closed file: format, index and CRC.</summary>
    public static byte[] EncodeTrailer(List<IndexEntry> index)
    {
        var trailer = new byte[12 + (index.Count * EntryBytes)];
        var writer = new FieldWriter(trailer);
        writer.Int32(Format);
        Write(ref writer, index);
        writer.UInt32(Crc32C.Of(trailer.AsSpan(..^4)));
        return trailer;
    }

    /// <summary>Returns the index in the end of a closed file; null if it is damaged.</summary>
    public static List<IndexEntry>? DecodeTrailer(ReadOnlySpan<byte> trailer)
    {
        if (trailer.Length < 12 || BinaryPrimitives.ReadUInt32LittleEndian(trailer[^4..]) != Crc32C.Of(trailer[..^4]))
        {
            return null;
        }

        var reader = ByteReader.OfSpan(trailer[..^4]);
        var format = reader.Int32();
        var index = Read(ref reader);
        return format == Format && reader.IsComplete && index.Count > 0 ? index : null;
    }

    /// <summary>
    /// Returns the first section that can have a batch at or after this offset, with at least this timestamp. If there
    /// is none, it returns the last section.
    /// </summary>
    public static IndexEntry Find(List<IndexEntry> index, long offset, long timestamp)
    {
        var i = index.Count - 1;
        while (i > 0 && index[i].Offset > offset)
        {
            i--;
        }

        while (i < index.Count - 1 && index[i].MaxTimestamp < timestamp)
        {
            i++;
        }

        return index[i];
    }
}
