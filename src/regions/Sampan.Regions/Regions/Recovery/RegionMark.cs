using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Recovery;

/// <summary>The moment at which a region resumed its writes after the hold of a backup.</summary>
/// <param name="Region">The region.</param>
/// <param name="Number">Rises with each mark that this store has of the region.</param>
/// <param name="Backup">The ID of the backup.</param>
/// <param name="TimeTicks">The time of the region's log.</param>
/// <param name="Report">The state of the region, which had keys.</param>
internal sealed record RegionMark(GroupId Region, ulong Number, ulong Backup, long TimeTicks, RegionReport Report)
{
    /// <summary>The kinds of the records of <see cref="UndoStorage"/>.</summary>
    public const byte States = 0, Marks = 1, Values = 2;

    private const byte Format = 1;
    private const int KindBytes = sizeof(ulong) + 1;

    /// <summary>All these records. They begin with the ID 0, which no region has.</summary>
    public static KeyRange Records => KeyRange.Prefix(new byte[sizeof(ulong)]);

    /// <summary>The keys that the region had.</summary>
    public KeyRange Keys => Report.Range ?? default;

    /// <summary>Returns the beginning of a record's key: the ID 0, the kind, and big-endian numbers.</summary>
    public static byte[] KeyOf(byte kind, params ReadOnlySpan<ulong> numbers)
    {
        var key = new byte[KindBytes + (numbers.Length * sizeof(ulong))];
        key[KindBytes - 1] = kind;
        for (var i = 0; i < numbers.Length; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(KindBytes + (i * sizeof(ulong))), numbers[i]);
        }

        return key;
    }

    /// <summary>Returns the beginning of the keys of this mark's records.</summary>
    public byte[] KeyOf(byte kind) => KeyOf(kind, Region.Value, Number);

    /// <summary>Encodes it with the rows of the region's unfinished writes.</summary>
    public byte[] Encode(IReadOnlyList<ReadOnlyMemory<byte>> rows)
    {
        var writer = new ByteWriter();
        writer.Byte(Format);
        writer.UInt64(Region.Value, Number, Backup, (ulong)TimeTicks);
        Report.WriteTo(writer);
        writer.List(rows);
        return writer.Finish();
    }

    /// <summary>Decodes a mark and its rows; null for another format.</summary>
    public static (RegionMark Mark, ReadOnlyMemory<byte>[] Rows)? TryDecode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var format = reader.Byte();
        var (region, number, backup, ticks) = (reader.UInt64(), reader.UInt64(), reader.UInt64(), reader.Int64());
        var (report, rows) = (RegionReport.ReadFrom(ref reader), reader.List());
        return format == Format && reader.IsComplete && report.Range is { } keys
            ? (new(new GroupId(region), number, backup, ticks, report with { Range = keys.Copy() }), rows)
            : null;
    }
}
