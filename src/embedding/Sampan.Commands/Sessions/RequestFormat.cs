using System.Buffers.Binary;
using System.Text;
using Sampan.Base;
using Sampan.Json;
using Sampan.Machine;

namespace Sampan.Sessions;

/// <summary>
/// The bytes of commands in the log and of queries, little-endian. A command starts with a byte: 1 opens a session and
/// has no further bytes; its result is <see cref="ResultKind.Opened"/> and the session (8), which is the index of this
/// entry. 2 is a command: session (8), sequence number (8), lowest unanswered sequence number of the
/// session (8), length of the name (1), name, JSON. 3 is a command with an ID of its caller: length of the ID (1), ID,
/// retention (8), hash (16), and a command that starts with 2. 4 expands the records of a state on disk, and has no
/// further bytes. A query starts with 1: length of the name (1), name, JSON; or with 2, which asks for the result of a
/// command: session (8), sequence number (8).
/// </summary>
internal static class RequestFormat
{
    /// <summary>Opens a session.</summary>
    public const byte Open = 1;

    /// <summary>A command in a session.</summary>
    public const byte Command = 2;

    /// <summary>A command with a <see cref="CommandId"/>. Only the groups of applications read it.</summary>
    public const byte Identified = 3;

    /// <summary>A query with a name.</summary>
    public const byte Query = 1;

    /// <summary>A query for the result of a command.</summary>
    public const byte Result = 2;

    /// <summary>The name under which stores tell that they can apply <see cref="EncodeExpansion"/>.</summary>
    public const string ExpansionName = "sampan:records-2";

    private const byte Expansion = 4;
    private const int CommandHeaderBytes = 25;
    private const int IdHeaderBytes = 26;

    /// <summary>Encodes the opening of a session.</summary>
    public static byte[] EncodeOpen() => [Open];

    /// <summary>Encodes the result of an opening.</summary>
    public static byte[] EncodeOpened(ulong session)
    {
        var bytes = new byte[9];
        bytes[0] = (byte)ResultKind.Opened;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(1), session);
        return bytes;
    }

    /// <summary>Encodes a command without its position in a session, which <see cref="Place"/> sets.</summary>
    public static Memory<byte> EncodeCommand(StoredType type, byte[] json) => EncodeCommand(type.Name, json);

    /// <summary>The same with any bytes instead of JSON.</summary>
    public static byte[] EncodeCommand(ReadOnlySpan<byte> name, ReadOnlySpan<byte> content)
    {
        var bytes = new byte[CommandHeaderBytes + 1 + name.Length + content.Length];
        bytes[0] = Command;
        WriteNamed(bytes.AsSpan(CommandHeaderBytes), name, content);
        return bytes;
    }

    /// <summary>Encodes a reload entry: a command without a name in session 0, which never exists.</summary>
    public static byte[] EncodeReload(ReloadNeed need) => EncodeCommand([], [(byte)need]);

    /// <summary>Reads a reload entry. Returns <see cref="ReloadNeed.None"/> for other entries.</summary>
    public static ReloadNeed ReadReload(ReadOnlySpan<byte> bytes) =>
        TryReadCommand(bytes, out var position) && position.Session == 0 && NamedPartOf(bytes) is [0, var need]
            ? (ReloadNeed)need
            : ReloadNeed.None;

    /// <summary>Encodes an entry at which all replicas check their state.</summary>
    public static byte[] EncodeCheck(ulong proposer) => EncodeCommand([], [0, .. BitConverter.GetBytes(proposer)]);

    /// <summary>Reads the proposer of a check entry. Returns null for other entries.</summary>
    public static ulong? ReadCheck(ReadOnlySpan<byte> bytes) =>
        TryReadCommand(bytes, out var position) && position.Session == 0
        && NamedPartOf(bytes) is [0, 0, .. { Length: sizeof(ulong) } proposer]
            ? BinaryPrimitives.ReadUInt64LittleEndian(proposer)
            : null;

    /// <summary>Encodes an entry that ends a dispute of the replicas in favor of the state of a store.</summary>
    public static byte[] EncodeChoice(ulong store) => EncodeCommand([], [0, 0, .. BitConverter.GetBytes(store)]);

    /// <summary>Reads the store of such an entry. Returns null for other entries.</summary>
    public static ulong? ReadChoice(ReadOnlySpan<byte> bytes) =>
        TryReadCommand(bytes, out var position) && position.Session == 0
        && NamedPartOf(bytes) is [0, 0, 0, .. { Length: sizeof(ulong) } store]
            ? BinaryPrimitives.ReadUInt64LittleEndian(store)
            : null;

    /// <summary>
    /// Encodes the entry behind which a state on disk has records of format 2, and IDs without limit.
    /// </summary>
    public static byte[] EncodeExpansion() => [Expansion];

    /// <summary>Whether these bytes are that entry.</summary>
    public static bool IsExpansion(ReadOnlySpan<byte> bytes) => bytes is [Expansion];

    /// <summary>Sets the position of a command in its session.</summary>
    public static void Place(Memory<byte> command, SessionPosition position)
    {
        var header = command.Span[(IdBytesOf(command.Span) + 1)..];
        BinaryPrimitives.WriteUInt64LittleEndian(header, position.Session);
        BinaryPrimitives.WriteUInt64LittleEndian(header[8..], position.Sequence);
        BinaryPrimitives.WriteUInt64LittleEndian(header[16..], position.Unanswered);
    }

    /// <summary>Returns a command with an ID and the hash of its content.</summary>
    public static byte[] AddId(ReadOnlySpan<byte> command, CommandId id, UInt128 hash)
    {
        var value = Encoding.UTF8.GetBytes(id.Value);
        var writer = new ByteWriter(IdHeaderBytes + value.Length + command.Length);
        writer.Byte(Identified);
        writer.Byte((byte)value.Length);
        writer.Raw(value);
        writer.Int64(id.Retention.Ticks);
        writer.UInt128(hash);
        writer.Raw(command);
        return writer.Finish();
    }

    /// <summary>Whether these bytes begin with a valid ID.</summary>
    public static bool HasId(ReadOnlySpan<byte> bytes) => IdBytesOf(bytes) > 0;

    /// <summary>Reads the ID of a command; null if it has none.</summary>
    public static IdClaim? ReadId(ReadOnlySpan<byte> bytes)
    {
        if (!HasId(bytes))
        {
            return null;
        }

        var reader = ByteReader.OfSpan(bytes[1..]);
        return new IdClaim(Encoding.Latin1.GetString(reader.Raw(reader.Byte())), reader.Int64(), reader.UInt128());
    }

    /// <summary>Returns the bytes behind the ID; all bytes if they have none.</summary>
    public static ReadOnlySpan<byte> WithoutId(ReadOnlySpan<byte> bytes) => bytes[IdBytesOf(bytes)..];

    /// <summary>
    /// Encodes the fence of a command that was sent: a copy that calls its own number answered. No group runs it, or
    /// any later arrival of that number or a lower one. It omits the JSON, whose size may be the cause of the failure.
    /// </summary>
    public static byte[] EncodeFence(ReadOnlySpan<byte> command)
    {
        var named = NamedPartOf(command);
        byte[] fence = [.. WithoutId(command)[..(CommandHeaderBytes + 1 + named[0])], .. "{}"u8];
        var isCommand = TryReadCommand(fence, out var position);
        Invariant.Holds(isCommand);
        Place(fence, position with { Unanswered = position.Sequence + 1 });
        return fence;
    }

    /// <summary>Whether these bytes are a fence. It never runs, so no check of commands applies to it.</summary>
    public static bool IsFence(ReadOnlySpan<byte> bytes) =>
        TryReadCommand(bytes, out var position) && position.Session != 0 && position.Sequence < position.Unanswered;

    /// <summary>Encodes a query.</summary>
    public static byte[] EncodeQuery(StoredType type, byte[] json) => EncodeQuery(type.Name, json);

    /// <summary>The same with any bytes instead of JSON.</summary>
    public static byte[] EncodeQuery(ReadOnlySpan<byte> name, ReadOnlySpan<byte> content)
    {
        var bytes = new byte[2 + name.Length + content.Length];
        bytes[0] = Query;
        WriteNamed(bytes.AsSpan(1), name, content);
        return bytes;
    }

    /// <summary>Encodes the query for the result of a command.</summary>
    public static byte[] EncodeResultQuery(SessionPosition position)
    {
        var bytes = new byte[17];
        bytes[0] = Result;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(1), position.Session);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(9), position.Sequence);
        return bytes;
    }

    /// <summary>Whether these bytes open a session.</summary>
    public static bool IsOpen(ReadOnlySpan<byte> bytes) => bytes.Length == 1 && bytes[0] == Open;

    /// <summary>Reads the session from the result of an opening.</summary>
    public static ulong ReadOpened(ReadOnlySpan<byte> result) => BinaryPrimitives.ReadUInt64LittleEndian(result[1..]);

    /// <summary>Reads the position of a command; false if these bytes are no command.</summary>
    public static bool TryReadCommand(ReadOnlySpan<byte> bytes, out SessionPosition position)
    {
        var isCommand = bytes.Length > CommandHeaderBytes && bytes[0] == Command
            && bytes.Length > CommandHeaderBytes + bytes[CommandHeaderBytes];
        position = isCommand
            ? new SessionPosition(
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[1..]),
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[9..]),
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[17..]))
            : default;
        return isCommand;
    }

    /// <summary>
    /// Reads the position of a command whose result is asked for; false if the bytes ask for no result.
    /// </summary>
    public static bool TryReadResultQuery(ReadOnlySpan<byte> bytes, out SessionPosition position)
    {
        var isQuery = bytes.Length == 17 && bytes[0] == Result;
        position = isQuery
            ? new SessionPosition(
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[1..]),
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[9..]),
                Unanswered: 0)
            : default;
        return isQuery;
    }

    /// <summary>The name and the JSON of a command that <see cref="TryReadCommand"/> accepted.</summary>
    public static ReadOnlySpan<byte> NamedPartOf(ReadOnlySpan<byte> command) =>
        WithoutId(command)[CommandHeaderBytes..];

    /// <summary>The JSON of a command that <see cref="TryReadCommand"/> accepted.</summary>
    public static ReadOnlyMemory<byte> JsonOf(ReadOnlyMemory<byte> command)
    {
        var named = NamedPartOf(command.Span);
        return command[^(named.Length - 1 - named[0])..];
    }

    /// <summary>Divides a named part into name and JSON; false if it is too short.</summary>
    public static bool TryReadName(ref ReadOnlySpan<byte> part, out ReadOnlySpan<byte> name)
    {
        var isNamed = part.Length > 0 && part.Length > part[0];
        name = isNamed ? part.Slice(1, part[0]) : default;
        part = isNamed ? part[(1 + part[0])..] : default;
        return isNamed;
    }

    private static int IdBytesOf(ReadOnlySpan<byte> bytes)
    {
        if (bytes is not [Identified, > 0 and var length, ..] || bytes.Length <= IdHeaderBytes + length)
        {
            return 0;
        }

        var retention = BinaryPrimitives.ReadInt64LittleEndian(bytes[(2 + length)..]);
        return CommandId.IsRetention(retention) ? IdHeaderBytes + length : 0;
    }

    private static void WriteNamed(Span<byte> into, ReadOnlySpan<byte> name, ReadOnlySpan<byte> content)
    {
        into[0] = (byte)name.Length;
        name.CopyTo(into[1..]);
        content.CopyTo(into[(1 + name.Length)..]);
    }
}
