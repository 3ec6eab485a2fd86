using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Engine;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>
/// The rows of a region's unfinished writes. There are few, so all are in memory too, and a put finds out without the
/// storage whether its key has an intent.
/// </summary>
/// <remarks>
/// Rows with adjacent numbers are stored together as a block, because they usually come and go together. Otherwise a
/// transfer would cost the storage three times as much.
/// </remarks>
internal sealed class TransactionTable(RegionKeys keys, PendingChanges pending)
{
    private const long BytesMax = 16 << 20;
    private const int BlockRows = 32;

    // Each change stores a whole block again, so a larger row gets a block of its own.
    private const int SharedBytesMax = 1024;

    // Invariant: each row is in its block, which is sorted and not empty, and in one of the three indexes.
    private readonly SortedList<ulong, List<TransactionRow>> _blocks = [];
    private readonly Dictionary<ReadOnlyMemory<byte>, List<TransactionRow>> _byKey = new(new ByteEquality());
    private readonly Dictionary<UInt128, TransactionRow> _records = [];
    private readonly List<TransactionRow> _rangeIntents = [];

    // These are also in the index of keys, by their first key.
    private readonly List<TransactionRow> _ranges = [];

    // The blocks that differ from those in the storage.
    private readonly HashSet<ulong> _changed = [];
    private long _bytes;

    /// <summary>A copy of all rows, the oldest first.</summary>
    public IReadOnlyCollection<TransactionRow> All => [.. _blocks.Values.SelectMany(static block => block)];

    /// <summary>The number of the oldest row; 0 if there is none.</summary>
    public ulong Oldest => _blocks.Count == 0 ? 0 : _blocks.GetValueAtIndex(0)[0].Number;

    /// <summary>Whether any key has an intent or a reservation.</summary>
    public bool HasKeys => _byKey.Count > 0 || _rangeIntents.Count > 0;

    /// <summary>The reservations of ranges. They are valid until the next change.</summary>
    public ReadOnlySpan<TransactionRow> Ranges => CollectionsMarshal.AsSpan(_ranges);

    /// <summary>The intents of ranges. They are valid until the next change.</summary>
    public ReadOnlySpan<TransactionRow> RangeIntents => CollectionsMarshal.AsSpan(_rangeIntents);

    /// <summary>Whether new intents must wait for memory.</summary>
    public bool IsFull => _bytes >= BytesMax;

    /// <summary>Replaces the rows with those of the storage.</summary>
    public void Load(RegionState state, IRegionStorage storage)
    {
        _blocks.Clear();
        _byKey.Clear();
        _records.Clear();
        _ranges.Clear();
        _rangeIntents.Clear();
        _bytes = 0;
        using var view = state.LastRow == 0 ? null : storage.Freeze();
        using var cursor = view?.Scan(keys.AllRows);
        while (cursor?.Next() == true)
        {
            Array.ForEach(new ByteReader(cursor.Value).List(), row => Insert(row.ToArray()).IsOvertaken = true);
        }
    }

    /// <summary>Returns the reservations of a key, and then its intents. The next change invalidates them.</summary>
    public ReadOnlySpan<TransactionRow> On(ReadOnlyMemory<byte> key) =>
        CollectionsMarshal.AsSpan(_byKey.GetValueOrDefault(key));

    /// <summary>Returns the intents and reservations that concern any key of a range.</summary>
    public ReadOnlySpan<TransactionRow> Within(in KeyRange range)
    {
        List<TransactionRow>? found = null;
        for (var i = 0; i < _blocks.Count; i++)
        {
            foreach (var row in _blocks.GetValueAtIndex(i))
            {
                if (!row.IsRecord && row.Meets(range))
                {
                    (found ??= []).Add(row);
                }
            }
        }

        return CollectionsMarshal.AsSpan(found);
    }

    /// <summary>Returns the oldest intent of a key.</summary>
    public TransactionRow? FindIntent(ReadOnlyMemory<byte> key) =>
        On(key) is var rows && CountReservations(rows) is var count && count < rows.Length ? rows[count] : null;

    /// <summary>Returns the reservations that begin at a key. The next change invalidates them.</summary>
    public ReadOnlySpan<TransactionRow> ReservationsOf(ReadOnlyMemory<byte> key)
    {
        var rows = On(key);
        return rows[..CountReservations(rows)];
    }

    /// <summary>Finds the intent of a write for a key, or the reservation with this ID.</summary>
    public TransactionRow? Find(ReadOnlyMemory<byte> key, UInt128 id)
    {
        foreach (var row in On(key))
        {
            if (row.Id == id)
            {
                return row;
            }
        }

        return null;
    }

    /// <summary>Records that an addition changes a key in spite of its intents.</summary>
    public void Overtake(ReadOnlyMemory<byte> key)
    {
        // The earlier rows are marked already.
        var rows = On(key);
        for (var i = rows.Length - 1; i >= 0 && !rows[i].IsOvertaken; i--)
        {
            rows[i].IsOvertaken = true;
        }
    }

    /// <summary>Finds the outcome of a write.</summary>
    public TransactionRow? FindRecord(UInt128 id) => _records.GetValueOrDefault(id);

    /// <summary>Adds a copy of a row. A record never replaces another one.</summary>
    public void Add(RegionState state, TransactionRow row)
    {
        if (row.IsRecord && _records.ContainsKey(row.Id))
        {
            return;
        }

        var encoded = row.Encode(++state.LastRow);
        if (encoded.Length > SharedBytesMax)
        {
            // This is the last number of the next block.
            state.LastRow = (state.LastRow | (BlockRows - 1)) + BlockRows;
            encoded = row.Encode(state.LastRow);
        }

        Insert(encoded);
        _changed.Add(state.LastRow / BlockRows);
    }

    /// <summary>Removes a row of this table.</summary>
    public void Remove(TransactionRow row)
    {
        Remove(_blocks, row.Number / BlockRows, row);
        _changed.Add(row.Number / BlockRows);
        _bytes -= row.Encoded.Length;
        if (row.IsRecord)
        {
            _records.Remove(row.Id);
        }
        else if (row.Kind == RowKind.Range)
        {
            _rangeIntents.Remove(row);
        }
        else
        {
            Remove(_byKey, row.Key, row);
            _ = row.Kind == RowKind.Reservation && _ranges.Remove(row);
        }
    }

    /// <summary>Removes the rows of all keys outside a range.</summary>
    public void Keep(KeyRange? range) =>
        Array.ForEach([.. All.Where(row => range?.Contains(row.Key.Span) != true)], Remove);

    /// <summary>Adds the changes to the pending ones. The caller does this before it writes them.</summary>
    public void Store()
    {
        foreach (var number in _changed)
        {
            if (!_blocks.TryGetValue(number, out var block))
            {
                pending.Delete(keys.Rows(number));
                continue;
            }

            var writer = new ByteWriter(sizeof(int) + block.Sum(static row => sizeof(int) + row.Encoded.Length));
            writer.List(block.ConvertAll(static row => row.Encoded));
            pending.Put(keys.Rows(number), writer.Finish());
        }

        _changed.Clear();
    }

    private static int CountReservations(ReadOnlySpan<TransactionRow> rows)
    {
        var count = 0;
        while (count < rows.Length && rows[count].Kind == RowKind.Reservation)
        {
            count++;
        }

        return count;
    }

    private static void Remove<TKey>(IDictionary<TKey, List<TransactionRow>> lists, TKey key, TransactionRow row)
    {
        var (rows, position) = (lists[key], 0);
        while (rows[position].Number != row.Number)
        {
            position++;
        }

        rows.RemoveAt(position);
        if (rows.Count == 0)
        {
            lists.Remove(key);
        }
    }

    private TransactionRow Insert(byte[] encoded)
    {
        var row = TransactionRow.TryDecode(encoded) ?? throw new InvalidDataException("an intent is damaged");
        if (!_blocks.TryGetValue(row.Number / BlockRows, out var block))
        {
            _blocks.Add(row.Number / BlockRows, block = []);
        }

        block.Add(row);
        _bytes += encoded.Length;
        if (row.IsRecord)
        {
            _records.Add(row.Id, row);
        }
        else if (row.Kind == RowKind.Range)
        {
            _rangeIntents.Add(row);
        }
        else
        {
            var rows = CollectionsMarshal.GetValueRefOrAddDefault(_byKey, row.Key, out _) ??= new(1);
            rows.Insert(row.Kind == RowKind.Reservation ? 0 : rows.Count, row);
        }

        if (row is { Kind: RowKind.Reservation, Range: not null })
        {
            _ranges.Add(row);
        }

        return row;
    }
}
