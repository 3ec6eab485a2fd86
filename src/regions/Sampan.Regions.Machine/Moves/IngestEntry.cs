using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Engine;
using Sampan.Model;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Moves;

/// <summary>The entry that carries a chunk to its target region.</summary>
internal sealed class IngestEntry
{
    private const int CrcBytes = 4;

    private IngestEntry(
        GroupId source,
        ulong version,
        ulong revision,
        KeyRange chunk,
        List<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> contents)
    {
        Source = source;
        Version = version;
        Revision = revision;
        Chunk = chunk;
        Contents = contents;
    }

    /// <summary>The source region.</summary>
    public GroupId Source { get; }

    /// <summary>The target region. No other one may decide about the move.</summary>
    public required GroupId Target { get; init; }

    /// <summary>The version of the source region when the move began.</summary>
    public ulong Version { get; }

    /// <summary>The revision of the source region.</summary>
    public ulong Revision { get; }

    /// <summary>The keys that move.</summary>
    public KeyRange Chunk { get; }

    /// <summary>The keys, and their revisions and values as they are in the storage.</summary>
    public IReadOnlyList<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> Contents { get; }

    /// <summary>The unfinished writes of these keys; null if there are none.</summary>
    public MovingRows? Unfinished { get; private init; }

    /// <summary>Encodes the command for a move. The view contains the chunk; without one, it is empty.</summary>
    /// <remarks>It omits expired keys, which would exist again if the target region has an earlier time.</remarks>
    public static byte[] Encode(
        GroupId source,
        in OpenMove move,
        ulong revision,
        RegionKeys keys,
        IStorageView? view,
        long timeTicks = 0,
        MovingRows? rows = null)
    {
        var content = new ByteWriter();
        content.Int32(0); // The place of the CRC.
        content.UInt64(source.Value, move.Target.Value, move.Version, revision);
        content.Range(move.Chunk);
        rows?.WriteTo(content);
        using var cursor = view?.Scan(keys.Range(move.Chunk));
        while (cursor?.Next() == true)
        {
            var value = cursor.Value;
            if (!StoredValue.Decode(value).HasExpired(timeTicks))
            {
                content.Bytes(RegionKeys.KeyOf(cursor.Key).Span);
                content.Bytes(value.Span);
            }
        }

        var kind = rows is null ? RegionCommandKind.Ingest : RegionCommandKind.IngestRows;
        var command = RegionFormat.Command(kind, content);
        BinaryPrimitives.WriteUInt32LittleEndian(
            command.AsSpan(^content.Written.Length..), Crc32C.Of(content.Written[CrcBytes..]));
        return command;
    }

    /// <summary>
    /// Encodes the command by which a region gets a chunk without a move. Its source is the placement group, which has
    /// no moves.
    /// </summary>
    public static byte[] EncodeCopy(
        in OpenMove copy, RegionKeys keys, IStorageView? view, long timeTicks = 0, MovingRows? rows = null) =>
        Encode(Placement.RegionNumber.Placement, copy, revision: copy.Version, keys, view, timeTicks, rows);

    /// <summary>Returns the chunk of a whole command; null if it cannot be read.</summary>
    public static KeyRange? ChunkOf(ReadOnlyMemory<byte> command) =>
        RegionFormat.SplitCommand(command) is var (kind, body) && kind != default ? TryRead(body, kind)?.Chunk : null;

    /// <summary>
    /// Reads the fields of the command; null if its CRC is wrong or it contradicts itself. Then the agent that proposed
    /// it aborts the move.
    /// </summary>
    public static IngestEntry? TryRead(ReadOnlyMemory<byte> body, RegionCommandKind kind = RegionCommandKind.Ingest)
    {
        var reader = new ByteReader(body);
        var crc = (uint)reader.Int32();
        if (reader.IsDamaged || Crc32C.Of(body.Span[CrcBytes..]) != crc)
        {
            return null;
        }

        var source = new GroupId(reader.UInt64());
        var target = new GroupId(reader.UInt64());
        var version = reader.UInt64();
        var revision = reader.UInt64();
        if (reader.Range() is not { } chunk)
        {
            return null;
        }

        var rows = kind == RegionCommandKind.IngestRows ? MovingRows.TryRead(ref reader, chunk) : null;
        if (kind == RegionCommandKind.IngestRows && rows is null)
        {
            return null;
        }

        var contents = new List<(ReadOnlyMemory<byte>, ReadOnlyMemory<byte>)>();
        while (!reader.IsComplete)
        {
            var (key, value) = (reader.Bytes(), reader.Bytes());
            if (reader.IsDamaged || !chunk.Contains(key.Span) || !StoredValue.IsComplete(value.Span)
                || StoredValue.Decode(value).Revision > revision)
            {
                return null;
            }

            contents.Add((key, value));
        }

        return new IngestEntry(source, version, revision, chunk, contents) { Target = target, Unfinished = rows };
    }
}
