using System.Buffers;
using System.Buffers.Binary;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Machine;

/// <summary>The JSON from which a state was loaded, and the commands that have run on it since. One thread.</summary>
/// <remarks>
/// The bytes, little-endian: format (1) = 1, length of the JSON (4), the JSON; then for each command: term (8), index
/// (8), time stamp (8), length of the rest (4), length of the name (1), name, JSON.
/// </remarks>
internal sealed class CommandHistory(byte[] origin)
{
    private const byte Format = 1;
    private const int HeaderBytes = 5;
    private const int CommandHeaderBytes = 28;
    private const int ChunkBytesMax = 64 * 1024;

    // Each chunk has whole commands. One growing array would cause full garbage collections again and again.
    private readonly List<ArrayBufferWriter<byte>> _chunks = [];

    /// <summary>The JSON; empty if the constructor of the class created the state.</summary>
    public byte[] Origin { get; } = origin;

    /// <summary>The layout of that JSON, which the notes of a snapshot have.</summary>
    public ReadOnlyMemory<byte> Layout { get; set; }

    /// <summary>The size of the commands.</summary>
    public int CommandBytes { get; private set; }

    /// <summary>Reads a history. Throws an <see cref="InvalidDataException"/> for another format.</summary>
    public static CommandHistory Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeaderBytes || bytes[0] != Format)
        {
            throw new InvalidDataException(
                $"The history in the snapshot does not have format {Format}. Update this store.");
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(bytes[1..]);
        var history = new CommandHistory(bytes.Slice(HeaderBytes, length).ToArray());
        var commands = bytes[(HeaderBytes + length)..];
        commands.CopyTo(commands.IsEmpty ? [] : history.Take(commands.Length));
        return history;
    }

    /// <summary>Appends the name and JSON of the command in a log entry.</summary>
    public void Add(in Command entry, ReadOnlySpan<byte> part)
    {
        var bytes = Take(CommandHeaderBytes + part.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, entry.Position.Term);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[8..], entry.Position.Index);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[16..], entry.TimeTicks);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[24..], part.Length);
        part.CopyTo(bytes[CommandHeaderBytes..]);
    }

    /// <summary>Returns the commands in order. Each payload has only the name and the JSON.</summary>
    public IEnumerable<Command> ReadCommands() => _chunks.SelectMany(ReadCommands);

    /// <summary>Returns the bytes for a snapshot.</summary>
    public byte[] Encode()
    {
        var bytes = new byte[HeaderBytes + Origin.Length + CommandBytes];
        bytes[0] = Format;
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(1), Origin.Length);
        Origin.CopyTo(bytes, HeaderBytes);
        var rest = bytes.AsSpan(HeaderBytes + Origin.Length);
        foreach (var chunk in _chunks)
        {
            chunk.WrittenSpan.CopyTo(rest);
            rest = rest[chunk.WrittenCount..];
        }

        return bytes;
    }

    private static IEnumerable<Command> ReadCommands(ArrayBufferWriter<byte> chunk)
    {
        for (var rest = chunk.WrittenMemory; rest.Length > 0;)
        {
            var bytes = rest.Span;
            var position = new LogId(
                BinaryPrimitives.ReadUInt64LittleEndian(bytes), BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]));
            var part = rest.Slice(CommandHeaderBytes, BinaryPrimitives.ReadInt32LittleEndian(bytes[24..]));
            rest = rest[(CommandHeaderBytes + part.Length)..];
            yield return new Command(position, BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]), part);
        }
    }

    private Span<byte> Take(int length)
    {
        if (_chunks.Count == 0 || _chunks[^1].FreeCapacity < length)
        {
            _chunks.Add(new ArrayBufferWriter<byte>(Math.Max(length, Math.Min(CommandBytes, ChunkBytesMax))));
        }

        var bytes = _chunks[^1].GetSpan(length)[..length];
        _chunks[^1].Advance(length);
        CommandBytes += length;
        return bytes;
    }
}
