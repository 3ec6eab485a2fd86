using Sampan.Base;
using Sampan.Model;
using Sampan.Sessions;

namespace Sampan.Regions.Protocol;

/// <summary>
/// The bytes of commands, queries and results, little-endian. Lengths have 4 bytes.
/// </summary>
/// <remarks>
/// <para>
/// A command is one of <see cref="RequestFormat"/>, so it has a position in a session. Its name has two bytes: the
/// version, which is 1, and a <see cref="RegionCommandKind"/>. Commands of moves ignore the position. The fields:
/// </para>
/// <code>
/// Write        number of operations (4); each: kind (1), returns the previous value (1), condition (1), its revision
///              (8) and value (length, bytes), key (length, bytes), operand (length, bytes)
/// PrepareMove  target region (8), version (8), chunk (range)
/// Ingest       CRC-32C of the rest (4), source and target region, version and revision of the source (8 each),
///              chunk (range), then to the end: key (length, bytes), its revision and value (length, bytes)
/// AbortMove    source region (8), version (8)
/// FinishMove   version (8), moved (1), version of the target region (8)
/// Repair       version (8), the keys that remain (range), least version and revision afterwards (8)
/// RaiseRevision  least revision afterwards (8)
/// WriteEach, WriteExpiring  as Write; if 2 is added to the second field, a time to live in ms (8) follows the operand
/// Expire       the largest number of keys to delete (4)
/// Backup       step (1), ID of the backup (8)
/// Steps, PresenceSteps, ViewStep, RangeSteps, MessageSteps  number of steps (4), each as a TransactionStep
/// IngestRows   as Ingest; after the chunk: the fence (8), the number of rows (4), each row (length, bytes)
/// ShareKeys, ShareNumbers  none
/// ReserveForRead  ID of the read (8), its keys (range), whether it has ended (1)
/// </code>
/// <para>
/// The operand is the value of a put or an append, the number (8) of an addition, and the end of a deleted range; an
/// empty end means all following keys. <see cref="ByteWriter.Range"/> describes ranges.
/// </para>
/// <para>
/// A query has a name of the same kind, with a <see cref="RegionQueryKind"/>. The fields: <c>Get</c> the key (length,
/// bytes); <c>Scan</c> and <c>ScanBack</c> start and end (length, bytes), and the largest number of keys (4);
/// <c>FindChunk</c> a <see cref="ChunkSearch"/>; <c>CopyChunk</c> the fields of <c>PrepareMove</c> and a search in
/// this range; <c>ScanKeys</c> and <c>Count</c> those of <c>Scan</c>; <c>ScanBackup</c> the ID (8) and a range;
/// <c>ScanView</c> the ID (16), a range, the kind of scan (1) and the largest number of keys (4); <c>GetEach</c> see
/// <see cref="BatchFormat"/>; others have none.
/// </para>
/// <para><see cref="RegionResult"/> describes results.</para>
/// </remarks>
internal static class RegionFormat
{
    /// <summary>The version of commands, queries and results.</summary>
    public const byte Version = 1;

    /// <summary>Encodes a write without its position in a session.</summary>
    public static Memory<byte> Write(params ReadOnlySpan<WriteOperation> operations)
    {
        var body = new ByteWriter();
        var kind = RegionCommandKind.Write;
        body.Int32(operations.Length);
        foreach (var operation in operations)
        {
            operation.WriteTo(body);
            kind = operation.LifeMilliseconds > 0 ? RegionCommandKind.WriteExpiring : kind;
        }

        return Command(kind, body);
    }

    /// <summary>Encodes the begin of a move.</summary>
    public static Memory<byte> PrepareMove(in OpenMove move)
    {
        var body = new ByteWriter();
        move.WriteTo(body);
        return Command(RegionCommandKind.PrepareMove, body);
    }

    /// <summary>Encodes the abortion of a move.</summary>
    public static Memory<byte> AbortMove(GroupId source, ulong version)
    {
        var body = new ByteWriter();
        body.UInt64(source.Value, version);
        return Command(RegionCommandKind.AbortMove, body);
    }

    /// <summary>Encodes the end of a move, with the outcome that the target region has recorded.</summary>
    public static Memory<byte> FinishMove(in MoveOutcome outcome)
    {
        var body = new ByteWriter();
        outcome.WriteTo(body);
        return Command(RegionCommandKind.FinishMove, body);
    }

    /// <summary>Encodes the repair of a region that has this version.</summary>
    public static Memory<byte> Repair(ulong version, KeyRange? kept, ulong least)
    {
        var body = new ByteWriter();
        body.UInt64(version);
        body.Range(kept);
        body.UInt64(least);
        return Command(RegionCommandKind.Repair, body);
    }

    /// <summary>
    /// Encodes the query for a chunk at one end of some keys, whether the region serves them or not. The answer is a
    /// command for the target region, whose version and revision then are at least the version of the copy.
    /// </summary>
    public static byte[] CopyChunk(in OpenMove copy, in ChunkSearch search)
    {
        var body = new ByteWriter();
        copy.WriteTo(body);
        search.WriteTo(body);
        return RequestFormat.EncodeQuery([Version, (byte)RegionQueryKind.CopyChunk], body.Written);
    }

    /// <summary>Encodes the command from which all numeric operations can share a key.</summary>
    public static byte[] ShareNumbers() => Command(RegionCommandKind.ShareNumbers, new ByteWriter());

    /// <summary>Encodes a command.</summary>
    public static byte[] Command(RegionCommandKind kind, ByteWriter body) =>
        RequestFormat.EncodeCommand([Version, (byte)kind], body.Written);

    /// <summary>Encodes the query for a key.</summary>
    public static byte[] Get(ReadOnlySpan<byte> key)
    {
        var body = new ByteWriter();
        body.Bytes(key);
        return RequestFormat.EncodeQuery([Version, (byte)RegionQueryKind.Get], body.Written);
    }

    /// <summary>Encodes the query for a page of a range. An empty end means all following keys.</summary>
    public static byte[] Scan(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, int keysMax) =>
        Scan(RegionQueryKind.Scan, start, end, keysMax);

    /// <summary>
    /// Encodes the query for the last page of a range, in descending order. Where the rest ends is
    /// <see cref="RegionResult.Next"/>.
    /// </summary>
    public static byte[] ScanBack(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, int keysMax) =>
        Scan(RegionQueryKind.ScanBack, start, end, keysMax);

    /// <summary>Encodes the query for the state of the region.</summary>
    public static byte[] Describe() => RequestFormat.EncodeQuery([Version, (byte)RegionQueryKind.Describe], []);

    /// <summary>Encodes the query for the next chunk that should move.</summary>
    public static byte[] FindChunk(in ChunkSearch search)
    {
        var body = new ByteWriter();
        search.WriteTo(body);
        return RequestFormat.EncodeQuery([Version, (byte)RegionQueryKind.FindChunk], body.Written);
    }

    /// <summary>
    /// Encodes the query for the contents of the open move. The answer is a command for its target region; empty if no
    /// move is open.
    /// </summary>
    public static byte[] ReadChunk() => RequestFormat.EncodeQuery([Version, (byte)RegionQueryKind.ReadChunk], []);

    /// <summary>
    /// Whether this version can apply a command. A service asks before it proposes bytes of a client.
    /// </summary>
    public static bool IsKnown(ReadOnlySpan<byte> command) =>
        RequestFormat.IsOpen(command)
        || (RequestFormat.TryReadCommand(command, out _)
            && KindOf(RequestFormat.NamedPartOf(command)) is >= (byte)RegionCommandKind.Write
                and <= (byte)RegionCommandKind.MessageSteps);

    /// <summary>Returns the kind and the fields of a command; the kind is 0 for other bytes.</summary>
    public static (RegionCommandKind Kind, ReadOnlyMemory<byte> Body) SplitCommand(ReadOnlyMemory<byte> command)
    {
        var part = RequestFormat.TryReadCommand(command.Span, out _)
            ? command[^RequestFormat.NamedPartOf(command.Span).Length..]
            : default;
        return KindOf(part.Span) is > 0 and var kind ? ((RegionCommandKind)kind, BodyOf(part)) : default;
    }

    /// <summary>Returns the kind and the fields of a query; the kind is 0 for other bytes.</summary>
    public static (RegionQueryKind Kind, ReadOnlyMemory<byte> Body) SplitQuery(ReadOnlyMemory<byte> query)
    {
        var part = query.Span is [RequestFormat.Query, ..] ? query[1..] : default;
        return KindOf(part.Span) is > 0 and var kind ? ((RegionQueryKind)kind, BodyOf(part)) : default;
    }

    /// <summary>Whether commands of this kind have operations.</summary>
    public static bool IsWrite(RegionCommandKind kind) =>
        kind is RegionCommandKind.Write or RegionCommandKind.WriteEach or RegionCommandKind.WriteExpiring;

    /// <summary>Whether commands of this kind have steps.</summary>
    public static bool HasSteps(RegionCommandKind kind) =>
        kind is RegionCommandKind.Steps or RegionCommandKind.PresenceSteps || HasRanges(kind);

    /// <summary>Whether the steps in commands of this kind can have ranges.</summary>
    public static bool HasRanges(RegionCommandKind kind) =>
        kind is RegionCommandKind.ViewStep or RegionCommandKind.RangeSteps || HasMessages(kind);

    /// <summary>Whether the steps in commands of this kind can send messages.</summary>
    public static bool HasMessages(RegionCommandKind kind) => kind == RegionCommandKind.MessageSteps;

    /// <summary>Returns the operations of a write of any kind; null for other bytes.</summary>
    public static List<WriteOperation>? OperationsOf(ReadOnlyMemory<byte> command) =>
        SplitCommand(command) is var (kind, body) && IsWrite(kind)
            ? WriteOperation.TryReadAll(body, kind)
            : StepsOf(command)?.SelectMany(step => step.Operations).ToList();

    /// <summary>Returns the steps of a command; null for other bytes.</summary>
    public static TransactionStep[]? StepsOf(ReadOnlyMemory<byte> command) =>
        SplitCommand(command) is var (kind, body) && HasSteps(kind) ? TransactionStep.TryReadAll(body, kind) : null;

    /// <summary>Returns the first key of a write; empty for other commands.</summary>
    public static ReadOnlyMemory<byte> FirstKeyOf(ReadOnlyMemory<byte> command) => SplitCommand(command) switch
    {
        (var kind, { Length: > sizeof(int) } body) when HasSteps(kind) =>
            TransactionStep.TryReadFirst(body, kind)?.FirstKey ?? default,
        var (kind, body) => IsWrite(kind) ? WriteOperation.ReadFirstKey(body) : default,
    };

    /// <summary>
    /// Returns the key of a query, or the start of its range if the region serves it; empty for other queries.
    /// </summary>
    public static ReadOnlyMemory<byte> KeyOfQuery(ReadOnlyMemory<byte> query) => SplitQuery(query) switch
    {
        (RegionQueryKind.Get or RegionQueryKind.Scan, var body) => new ByteReader(body).Bytes(),
        (RegionQueryKind.GetEach, { Length: > sizeof(int) } body) => new ByteReader(body[sizeof(int)..]).Bytes(),
        _ => default,
    };

    /// <summary>Whether a client may propose a command; those of moves belong to the stores.</summary>
    public static bool IsOfClient(ReadOnlySpan<byte> command) =>
        RequestFormat.IsOpen(command)
        || (IsKnown(command) && (RegionCommandKind)KindOf(RequestFormat.NamedPartOf(command)) is var kind
            && (IsWrite(kind) || HasSteps(kind) || kind == RegionCommandKind.RaiseRevision));

    /// <summary>Whether a command can store more than before: it is no deletion.</summary>
    public static bool NeedsSpace(ReadOnlySpan<byte> command) => OperationsOf(command.ToArray())
        ?.Exists(one => one.IsSend || one.Kind is OperationKind.Put or OperationKind.Append or OperationKind.Add)
        == true;

    /// <summary>Whether a command only sets the expiry times of keys that exist.</summary>
    public static bool IsRenewal(ReadOnlySpan<byte> command) => OperationsOf(command.ToArray())?.TrueForAll(
        one => one is { Kind: OperationKind.Append, Operand.IsEmpty: true, LifeMilliseconds: > 0 }
            and { Condition: ConditionKind.Revision, Revision: > 0 }) == true;

    /// <summary>
    /// Returns the kind of a command or query; 0 if no version of Sampan writes such bytes, and 255 for a later
    /// version.
    /// </summary>
    public static byte KindOf(ReadOnlySpan<byte> part) =>
        !RequestFormat.TryReadName(ref part, out var name) || name.Length != 2 || name[0] == 0 ? (byte)0
        : name[0] > Version ? byte.MaxValue
        : name[1];

    /// <summary>Returns the fields of a command or query that has a kind.</summary>
    public static ReadOnlyMemory<byte> BodyOf(ReadOnlyMemory<byte> part) => part[3..];

    /// <summary>Encodes a query that has the fields of a scan.</summary>
    public static byte[] Scan(RegionQueryKind kind, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, int keysMax)
    {
        var body = new ByteWriter();
        body.Bytes(start);
        body.Bytes(end);
        body.Int32(keysMax);
        return RequestFormat.EncodeQuery([Version, (byte)kind], body.Written);
    }
}
