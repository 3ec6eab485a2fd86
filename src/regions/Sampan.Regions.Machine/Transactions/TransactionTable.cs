using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Engine;
using Sampan.Regions.Machine.State;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>
/// The rows of a region's unfinished writes. There are few, so all are in memory too, and a put finds out without the
/// storage whether its key has an intent.
/// </summary>
internal sealed class TransactionTable(RegionKeys keys, PendingChanges pending)
{
    private const long BytesMax = 16 << 20;

    // Invariant: each row is in the list, which is sorted by number, and in one of the two indexes.
    private readonly LinkedList<TransactionRow> _rows = [];
    private readonly Dictionary<ReadOnlyMemory<byte>, List<LinkedListNode<TransactionRow>>> _byKey =
        new(new ByteEquality());

    private readonly Dictionary<UInt128, LinkedListNode<TransactionRow>> _records = [];

    // The storage has the rows up to this number, and still has the removed ones.
    private readonly List<ulong> _removed = [];
    private ulong _stored;
    private long _bytes;

    /// <summary>All rows, the oldest first.</summary>
    public IReadOnlyCollection<TransactionRow> All => _rows;

    /// <summary>The number of the oldest row; 0 if there is none.</summary>
    public ulong Oldest => _rows.First?.Value.Number ?? 0;

    /// <summary>Whether any key has an intent or a reservation.</summary>
    public bool HasKeys => _byKey.Count > 0;

    /// <summary>Whether new intents must wait for memory.</summary>
    public bool IsFull => _bytes >= BytesMax;

    /// <summary>Replaces the rows with those of the storage.</summary>
    public void Load(RegionState state, IRegionStorage storage)
    {
        _rows.Clear();
        _byKey.Clear();
        _records.Clear();
        (_stored, _bytes) = (state.LastRow, 0);
        using var view = state.LastRow == 0 ? null : storage.Freeze();
        using var cursor = view?.Scan(keys.AllRows);
        while (cursor?.Next() == true)
        {
            Insert(cursor.Value.ToArray());
        }
    }

    /// <summary>Returns the intents and the reservation of a key. They are valid until the next change.</summary>
    public ReadOnlySpan<LinkedListNode<TransactionRow>> On(ReadOnlyMemory<byte> key) =>
        CollectionsMarshal.AsSpan(_byKey.GetValueOrDefault(key));

    /// <summary>Finds the intent of a write for a key. With the ID 0, it finds the reservation.</summary>
    public TransactionRow? Find(ReadOnlyMemory<byte> key, UInt128 id)
    {
        foreach (var node in On(key))
        {
            if (node.Value.Id == id)
            {
                return node.Value;
            }
        }

        return null;
    }

    /// <summary>Finds the outcome of a write.</summary>
    public TransactionRow? FindRecord(UInt128 id) => _records.GetValueOrDefault(id)?.Value;

    /// <summary>Adds a copy of a row. A record never replaces another one.</summary>
    public void Add(RegionState state, TransactionRow row)
    {
        if (!row.IsRecord || !_records.ContainsKey(row.Id))
        {
            Insert(row.Encode(++state.LastRow));
        }
    }

    /// <summary>Removes a row of this table.</summary>
    public void Remove(TransactionRow row)
    {
        _rows.Remove(row.IsRecord && _records.Remove(row.Id, out var record) ? record : RemoveFromKey(row));
        _bytes -= row.Encoded.Length;
        if (row.Number <= _stored)
        {
            _removed.Add(row.Number);
        }
    }

    /// <summary>Removes the rows of all keys outside a range.</summary>
    public void Keep(KeyRange? range) =>
        Array.ForEach([.. _rows.Where(row => range?.Contains(row.Key.Span) != true)], Remove);

    /// <summary>Adds the changes to the pending ones. The caller does this before it writes them.</summary>
    public void Store(RegionState state)
    {
        foreach (var number in _removed)
        {
            pending.Delete(keys.Row(number));
        }

        for (var node = _rows.Last; node?.Value.Number > _stored; node = node.Previous)
        {
            pending.Put(keys.Row(node.Value.Number), node.Value.Encoded);
        }

        _removed.Clear();
        _stored = state.LastRow;
    }

    private void Insert(byte[] encoded)
    {
        var row = TransactionRow.TryDecode(encoded) ?? throw new InvalidDataException("an intent is damaged");
        var node = _rows.AddLast(row);
        _bytes += encoded.Length;
        if (row.IsRecord)
        {
            _records.Add(row.Id, node);
        }
        else
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_byKey, row.Key, out _) ??= new(1)).Add(node);
        }
    }

    private LinkedListNode<TransactionRow> RemoveFromKey(TransactionRow row)
    {
        var (nodes, position) = (_byKey[row.Key], 0);
        while (nodes[position].Value.Number != row.Number)
        {
            position++;
        }

        var node = nodes[position];
        nodes.RemoveAt(position);
        if (nodes.Count == 0)
        {
            _byKey.Remove(row.Key);
        }

        return node;
    }
}
