using Sampan.Base;

namespace Sampan.Regions.Protocol;

/// <summary>What a region keeps about one key of an unfinished write across regions. It moves with its key.</summary>
internal sealed class TransactionRow(RowKind kind, UInt128 id, ReadOnlyMemory<byte> key)
{
    private const int FieldBytes = 82;

    /// <summary>What it says about its key.</summary>
    public RowKind Kind => kind;

    /// <summary>The ID of the write. In a reservation, it is 0 or identifies the request that waits.</summary>
    public UInt128 Id => id;

    /// <summary>The key. That of a record is the home.</summary>
    public ReadOnlyMemory<byte> Key => key;

    /// <summary>Rises with each row that the region gets.</summary>
    public ulong Number { get; private init; }

    /// <summary>Whether the row came from another region, so that it is older than its number suggests.</summary>
    public bool HasMoved { get; private init; }

    /// <inheritdoc cref="TransactionStep.StartTicks"/>
    public long StartTicks { get; init; }

    /// <summary>The deadline of the write, or the end of a reservation.</summary>
    public long DeadlineTicks { get; init; }

    /// <summary>The home of an intent's write.</summary>
    public ReadOnlyMemory<byte> Home { get; init; }

    /// <summary>The value that an intent sets, or its <see cref="Addition"/>.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>When that value expires; 0 for never. In a reservation, its duration or 0.</summary>
    public long ExpiresTicks { get; init; }

    /// <summary>When the value expires on which an intent depends; 0 for never.</summary>
    public long PreviousExpiresTicks { get; init; }

    /// <summary>The revision of a committed write.</summary>
    public ulong Revision { get; init; }

    /// <summary>The keys that a committed write changes in other regions, or the end of a range.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Keys { get; init; } = [];

    /// <summary>The encoded row, if it comes from <see cref="TryDecode"/>.</summary>
    public ReadOnlyMemory<byte> Encoded { get; private init; }

    /// <summary>What an intent needs from its key, if it comes from <see cref="TryDecode"/>.</summary>
    public KeyNeed Need { get; private set; }

    /// <summary>Whether another addition may have changed the key since this intent was stored. Not stored.</summary>
    public bool IsOvertaken { get; set; }

    /// <summary>Whether a read of the key must wait until the key has no intent at all.</summary>
    public bool NeedsReservation => Kind == RowKind.Add && IsOvertaken;

    /// <summary>The keys of a reservation or an intent that has a range; otherwise null.</summary>
    public KeyRange? Range => Kind is not (RowKind.Reservation or RowKind.Range) || Keys is not [var end] ? null
        : end.IsEmpty ? KeyRange.From(Key)
        : KeyRange.Between(Key, end);

    /// <summary>Whether it is the outcome of a write.</summary>
    public bool IsRecord => Kind is RowKind.Committed or RowKind.Aborted;

    /// <summary>Whether it is an intent that changes its key.</summary>
    public bool IsChange => Kind is RowKind.Put or RowKind.Delete or RowKind.Add;

    /// <summary>
    /// Whether the key would have expired without this intent. The write has seen the key, so no read may find it
    /// absent before the write is decided. After a move, it may have expired in the source region.
    /// </summary>
    public bool DelaysExpiry(long timeTicks) =>
        PreviousExpiresTicks != 0 && (HasMoved || PreviousExpiresTicks <= timeTicks);

    /// <summary>Whether it concerns a key.</summary>
    public bool Covers(ReadOnlySpan<byte> other) => Range?.Contains(other) ?? other.SequenceEqual(Key.Span);

    /// <summary>Whether it concerns any key of a range.</summary>
    public bool Meets(in KeyRange range) => Range?.Overlaps(range) ?? range.Contains(Key.Span);

    /// <summary>Encodes it with a new number. A row that already has one comes from another region.</summary>
    public byte[] Encode(ulong number)
    {
        var writer = new ByteWriter(FieldBytes + Key.Length + Home.Length + Value.Length);
        writer.Byte((byte)Kind);
        writer.UInt128(Id);
        writer.Bytes(Key.Span);
        writer.UInt64(number);
        writer.Byte(Number > 0 ? (byte)1 : (byte)0);
        writer.UInt64((ulong)StartTicks, (ulong)DeadlineTicks, (ulong)ExpiresTicks, (ulong)PreviousExpiresTicks);
        writer.UInt64(Revision);
        writer.Bytes(Home.Span);
        writer.Bytes(Value.Span);
        writer.List(Keys);
        return writer.Finish();
    }

    /// <summary>Decodes a row, which refers to these bytes; null if they have another format.</summary>
    public static TransactionRow? TryDecode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var row = new TransactionRow((RowKind)reader.Byte(), reader.UInt128(), reader.Bytes())
        {
            Number = reader.UInt64(),
            HasMoved = reader.Byte() != 0,
            StartTicks = (long)reader.UInt64(),
            DeadlineTicks = (long)reader.UInt64(),
            ExpiresTicks = (long)reader.UInt64(),
            PreviousExpiresTicks = (long)reader.UInt64(),
            Revision = reader.UInt64(),
            Home = reader.Bytes(),
            Value = reader.Bytes(),
            Keys = reader.List(),
            Encoded = bytes,
        };
        var hasNumber = row.Kind is RowKind.Add or RowKind.Check && !row.Value.IsEmpty;
        row.Need = new(row.Kind, hasNumber ? Addition.Decode(row.Value) : null);
        var isKnown = row.Kind is >= RowKind.Put and <= RowKind.Add || row is { Kind: RowKind.Range, Keys: [_] };
        return reader.IsComplete && isKnown ? row : null;
    }
}
