using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Placement.Rules;

namespace Sampan.Regions.Protocol;

/// <summary>One operation of a write. <see cref="RegionFormat"/> describes its bytes.</summary>
internal readonly record struct WriteOperation
{
    private const int PreviousFlag = 1, LifeFlag = 2, KeepFlag = 4;
    private const int IdBytes = 16;

    private WriteOperation(OperationKind kind, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> operand) =>
        (Kind, Key, Operand) = (kind, key, operand);

    /// <summary>What it does.</summary>
    public OperationKind Kind { get; }

    /// <summary>The key, or the first one of a range. The condition is about this key.</summary>
    public ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>The value, the number, or the end of the range.</summary>
    public ReadOnlyMemory<byte> Operand { get; init; }

    /// <summary>What must be true before.</summary>
    public ConditionKind Condition { get; private init; }

    /// <summary>The revision or the number of the condition, or the number of keys in a checked range.</summary>
    public ulong Revision { get; private init; }

    /// <summary>The value of the condition, the digest of a checked range, or the ID of a snapshot.</summary>
    public ReadOnlyMemory<byte> Value { get; private init; }

    /// <summary>Whether the result has the value before the operation.</summary>
    public bool ReturnsPrevious { get; private init; }

    /// <summary>The time after which the key expires; 0 if the operation sets none.</summary>
    public long LifeMilliseconds { get; init; }

    /// <summary>Whether a key that exists keeps its expiry time, so that only a new key gets a time to live.</summary>
    public bool KeepsExpiry { get; init; }

    /// <summary>Whether only a <see cref="RegionCommandKind.Steps"/> command can carry it.</summary>
    public bool NeedsStep => KeepsExpiry || !IsChange || IsSend || Condition > ConditionKind.Value;

    /// <summary>Whether it sends a message. It then belongs to the home of its write.</summary>
    public bool IsSend => Kind == OperationKind.Send;

    /// <summary>Whether it can change keys.</summary>
    public bool IsChange => Kind != OperationKind.Check && !ReadsRange;

    /// <summary>Whether it checks or freezes a range.</summary>
    public bool ReadsRange => Kind is OperationKind.CheckRange or OperationKind.FreezeRange;

    /// <summary>Whether its operand is the end of a range.</summary>
    public bool HasRange => Kind == OperationKind.DeleteRange || ReadsRange;

    /// <summary>Whether only a <see cref="RegionCommandKind.PresenceSteps"/> command can carry it.</summary>
    public bool NeedsPresence => Condition >= ConditionKind.Present;

    /// <summary>Whether the operation reads the key. Others are much faster if the key is not in memory.</summary>
    public bool NeedsPrevious => ReturnsPrevious || KeepsExpiry || Condition != ConditionKind.None
        || Kind is OperationKind.Append or OperationKind.Add or OperationKind.Check;

    /// <summary>Whether it is an addition or a check that needs no more from its key than a number.</summary>
    public bool IsNumeric => Kind is OperationKind.Add or OperationKind.Check && !ReturnsPrevious
        && LifeMilliseconds == 0 && Condition is ConditionKind.None or >= ConditionKind.AtLeast;

    /// <summary>The lowest number for which the condition holds.</summary>
    public long Least =>
        Condition is ConditionKind.AtLeast or ConditionKind.PresentAtLeast ? unchecked((long)Revision) : long.MinValue;

    /// <summary>The highest one.</summary>
    public long Most =>
        Condition is ConditionKind.AtMost or ConditionKind.PresentAtMost ? unchecked((long)Revision) : long.MaxValue;

    /// <summary>The number of an addition.</summary>
    public long Number => BinaryPrimitives.ReadInt64LittleEndian(Operand.Span);

    /// <summary>The keys that the operation reads or changes.</summary>
    public KeyRange Keys => !HasRange ? KeyRange.Of(Key.Span)
        : Operand.IsEmpty ? KeyRange.From(Key)
        : KeyRange.Between(Key, Operand);

    /// <summary>Sets a value.</summary>
    public static WriteOperation Put(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) =>
        new(OperationKind.Put, key, value);

    /// <summary>Adds bytes to the end of a value.</summary>
    public static WriteOperation Append(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) =>
        new(OperationKind.Append, key, value);

    /// <summary>Adds to a number.</summary>
    public static WriteOperation Add(ReadOnlyMemory<byte> key, long number)
    {
        var operand = new byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(operand, number);
        return new WriteOperation(OperationKind.Add, key, operand);
    }

    /// <summary>Deletes a key.</summary>
    public static WriteOperation Delete(ReadOnlyMemory<byte> key) => new(OperationKind.Delete, key, default);

    /// <summary>Deletes the first keys of a range. An empty end means all following keys.</summary>
    public static WriteOperation DeleteRange(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte> end) =>
        new(OperationKind.DeleteRange, start, end);

    /// <summary>Sends a message if the write commits.</summary>
    public static WriteOperation Send(OutboxMessage message) =>
        new(OperationKind.Send, OutboxKeys.Next, message.Encode());

    /// <summary>Leaves a key as it is.</summary>
    public static WriteOperation Check(ReadOnlyMemory<byte> key) => new(OperationKind.Check, key, default);

    /// <summary>Requires that a range has this number of keys, with this <see cref="RangeDigest"/>.</summary>
    public static WriteOperation CheckRange(in KeyRange range, ulong count, ReadOnlyMemory<byte> digest) =>
        OfRange(OperationKind.CheckRange, range) with { Revision = count, Value = digest };

    /// <summary>Freezes a view of a range for the snapshot with this ID.</summary>
    public static WriteOperation FreezeRange(in KeyRange range, UInt128 snapshot)
    {
        var id = new ByteWriter(IdBytes);
        id.UInt128(snapshot);
        return OfRange(OperationKind.FreezeRange, range) with { Value = id.Finish() };
    }

    /// <summary>The same, if the key is at least or at most a number.</summary>
    public WriteOperation IfNumber(ConditionKind bound, long number) =>
        this with { Condition = bound, Revision = unchecked((ulong)number) };

    /// <summary>The same, if the key exists. A condition on its number stays.</summary>
    public WriteOperation IfPresent() => this with
    {
        Condition = Condition switch
        {
            ConditionKind.AtLeast => ConditionKind.PresentAtLeast,
            ConditionKind.AtMost => ConditionKind.PresentAtMost,
            _ => ConditionKind.Present,
        },
    };

    /// <summary>The same, if the key is absent.</summary>
    public WriteOperation IfAbsent() => this with { Condition = ConditionKind.Absent };

    /// <summary>The same, if the last write of the key has this revision.</summary>
    public WriteOperation IfRevision(ulong revision) =>
        this with { Condition = ConditionKind.Revision, Revision = revision };

    /// <summary>The same, if the key has this value.</summary>
    public WriteOperation IfValue(ReadOnlyMemory<byte> value) =>
        this with { Condition = ConditionKind.Value, Value = value };

    /// <summary>The same, with the previous revision and value in the result.</summary>
    public WriteOperation ReturnPrevious() => this with { ReturnsPrevious = true };

    /// <summary>Whether a region serves all of its <see cref="Keys"/>.</summary>
    public bool IsServedBy(in RegionReport region) =>
        HasRange ? region.Serves(Keys) : region.Serves(Key.Span);

    /// <summary>Encodes it.</summary>
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)Kind);
        writer.Byte((byte)((ReturnsPrevious ? PreviousFlag : 0) + (LifeMilliseconds > 0 ? LifeFlag : 0)
            + (KeepsExpiry ? KeepFlag : 0)));
        writer.Byte((byte)Condition);
        writer.UInt64(Revision);
        writer.Bytes(Value.Span);
        writer.Bytes(Key.Span);
        writer.Bytes(Operand.Span);
        if (LifeMilliseconds > 0)
        {
            writer.UInt64((ulong)LifeMilliseconds);
        }
    }

    /// <summary>Decodes a write; null if it cannot be read.</summary>
    public static List<WriteOperation>? TryReadAll(ReadOnlyMemory<byte> body, RegionCommandKind command)
    {
        var reader = new ByteReader(body);
        var count = reader.Int32();
        var all = new List<WriteOperation>(Math.Clamp(count, 0, RegionLimits.OperationsMax));
        while (all.Count < count && !reader.IsDamaged)
        {
            if (!TryRead(ref reader, command, out var operation))
            {
                return null;
            }

            all.Add(operation);
        }

        return reader.IsComplete && count > 0 ? all : null;
    }

    /// <summary>Decodes an operation. Stored logs rely on what each kind of command refuses.</summary>
    public static bool TryRead(ref ByteReader reader, RegionCommandKind command, out WriteOperation operation)
    {
        var (hasFlags, isStep) = (command != RegionCommandKind.Write, RegionFormat.HasSteps(command));
        var kind = (OperationKind)reader.Byte();
        var flags = reader.Byte();
        var condition = (ConditionKind)reader.Byte();
        var revision = reader.UInt64();
        var value = reader.Bytes();
        operation = new WriteOperation(kind, reader.Bytes(), reader.Bytes())
        {
            Condition = condition,
            Revision = revision,
            Value = value,
            ReturnsPrevious = (hasFlags ? flags & PreviousFlag : flags) != 0,
            KeepsExpiry = isStep && (flags & KeepFlag) != 0,
            LifeMilliseconds = hasFlags && (flags & LifeFlag) != 0 ? unchecked((long)reader.UInt64()) : 0,
        };
        return operation.IsValid() && (isStep ? kind != OperationKind.DeleteRange : !operation.NeedsStep)
            && (!operation.NeedsPresence || command >= RegionCommandKind.PresenceSteps)
            && (kind != OperationKind.CheckRange || command >= RegionCommandKind.RangeSteps)
            && (kind != OperationKind.Send || command >= RegionCommandKind.MessageSteps)
            && (kind == OperationKind.FreezeRange) == (command == RegionCommandKind.ViewStep);
    }

    /// <summary>Returns the key of the first operation of a write.</summary>
    public static ReadOnlyMemory<byte> ReadFirstKey(ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        reader.Int32();
        reader.Byte();
        reader.Byte();
        reader.Byte();
        reader.UInt64();
        reader.Bytes();
        return reader.Bytes();
    }

    private static WriteOperation OfRange(OperationKind kind, in KeyRange range) =>
        new(kind, range.Start, range.IsUnbounded ? default : range.End);

    private bool IsValidRead(int valueBytes) => !Keys.IsEmpty && Operand.Length <= RegionLimits.KeyBytesMax + 1
        && Value.Length == valueBytes && Condition == ConditionKind.None;

    private bool IsValid() =>
        Condition is >= ConditionKind.None and <= ConditionKind.PresentAtMost
        && LifeMilliseconds is >= 0 and <= RegionLimits.LifeMillisecondsMax
        && Kind switch
        {
            OperationKind.Put or OperationKind.Append => true,
            OperationKind.Add => Operand.Length == 8,
            OperationKind.Delete or OperationKind.Check => Operand.IsEmpty,
            OperationKind.DeleteRange => !Keys.IsEmpty,
            OperationKind.CheckRange => IsValidRead(RangeDigest.SizeBytes),
            OperationKind.FreezeRange => IsValidRead(IdBytes),
            OperationKind.Send => Key.Span.SequenceEqual(OutboxKeys.Next.Span)
                && Operand.Length <= OutboxMessage.BytesMax
                && this is { Condition: ConditionKind.None, ReturnsPrevious: false, LifeMilliseconds: 0 },
            _ => false,
        };
}
