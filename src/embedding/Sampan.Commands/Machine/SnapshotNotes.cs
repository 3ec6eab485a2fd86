using Sampan.Base;

namespace Sampan.Machine;

/// <summary>What a snapshot says about its JSON. The bytes are the format (1 byte) and these fields.</summary>
/// <param name="Author">The store that has taken the snapshot; 0 in a backup.</param>
/// <param name="Layout">The layout of the JSON; see <see cref="Json.StateWalk"/>.</param>
/// <param name="OriginLayout">The layout of the JSON in the history.</param>
/// <param name="Types">The <see cref="Json.EnumTable"/> and the <see cref="Json.InitialValues"/>.</param>
/// <param name="Results">The sums of the hashes of all results.</param>
internal readonly record struct SnapshotNotes(
    ulong Author,
    ReadOnlyMemory<byte> Layout,
    ReadOnlyMemory<byte> OriginLayout,
    ReadOnlyMemory<byte> Types,
    ReadOnlyMemory<byte> Results)
{
    private const byte Format = 1, ExactFormat = 2;

    /// <summary>
    /// Whether the JSON is exact although the history has commands. Only versions 0.3 and 0.4 write such a snapshot.
    /// </summary>
    public bool HasNeedlessHistory { get; private init; }

    /// <summary>Reads the file of a snapshot. Without that file, the notes are empty.</summary>
    public static SnapshotNotes Decode(byte[]? bytes)
    {
        var reader = new ByteReader(bytes);
        var format = reader.Byte();
        var notes = new SnapshotNotes(reader.UInt64(), reader.Bytes(), reader.Bytes(), reader.Bytes(), reader.Bytes());
        return bytes is null || (format is Format or ExactFormat && !reader.IsDamaged)
            ? notes with { HasNeedlessHistory = format == ExactFormat }
            : throw new InvalidDataException(
                $"The notes in the snapshot do not have format {Format} or {ExactFormat}. Update this store.");
    }

    /// <summary>Returns the file.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte(Format);
        writer.UInt64(Author);
        Array.ForEach([Layout, OriginLayout, Types, Results], part => writer.Bytes(part.Span));
        return writer.Finish();
    }
}
