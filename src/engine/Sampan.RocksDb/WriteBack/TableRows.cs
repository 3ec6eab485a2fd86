using System.Runtime.InteropServices;
using Sampan.Engine;

namespace Sampan.RocksDb.WriteBack;

/// <summary>
/// Changes in their order, in one array, so that they cause no work for the garbage collector. A row is named by its
/// offset, so a later row has a higher number. One thread appends, while others read the rows that it has published.
/// </summary>
internal sealed class TableRows(int capacityBytes)
{
    /// <summary>Stands for no row. It is lower than all rows.</summary>
    public const int None = -1;

    /// <summary>The size of a row without its key and value.</summary>
    public const int HeaderBytes = 5 * sizeof(int);

    private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(capacityBytes);

    /// <summary>The limit of <see cref="End"/>.</summary>
    public int CapacityBytes => _bytes.Length;

    /// <summary>The offset of the next row.</summary>
    public int End { get; private set; }

    /// <summary>Returns the change of a row. Its bytes are valid until <see cref="Clear"/>.</summary>
    public StorageChange this[int row]
    {
        get
        {
            ref var header = ref HeaderOf(row);
            return new StorageChange(
                header.Kind,
                new ReadOnlyMemory<byte>(_bytes, row + HeaderBytes, header.KeyBytes),
                new ReadOnlyMemory<byte>(_bytes, row + HeaderBytes + header.KeyBytes, header.ValueBytes));
        }
    }

    /// <summary>Appends a row.</summary>
    public void Add(in StorageChange change)
    {
        HeaderOf(End) = new Header
        {
            Kind = change.Kind,
            KeyBytes = change.Key.Length,
            ValueBytes = change.Value.Length,
            Previous = None,
            Replacement = int.MaxValue,
        };
        var body = _bytes.AsSpan(End + HeaderBytes);
        change.Key.Span.CopyTo(body);
        change.Value.Span.CopyTo(body[change.Key.Length..]);
        End += HeaderBytes + change.Key.Length + change.Value.Length;
    }

    /// <summary>Records that a row is the next change of the key of an earlier row.</summary>
    public void Link(int previous, int row)
    {
        HeaderOf(previous).Replacement = row;
        HeaderOf(row).Previous = previous;
    }

    /// <summary>Returns the last row of a key before an offset, given its last row of all; or none.</summary>
    public int FindVersion(int latest, int end)
    {
        var row = latest;
        while (row >= end)
        {
            row = HeaderOf(row).Previous;
        }

        return row;
    }

    /// <summary>Whether a later row before an offset has the same key. No thread may append meanwhile.</summary>
    public bool IsReplaced(int row, int end) => HeaderOf(row).Replacement < end;

    /// <summary>Returns what a row does.</summary>
    public StorageChangeKind KindOf(int row) => HeaderOf(row).Kind;

    /// <summary>Returns the key of a row, or the start of its range.</summary>
    public ReadOnlySpan<byte> KeyOf(int row) => new(_bytes, row + HeaderBytes, HeaderOf(row).KeyBytes);

    /// <summary>Returns the size of a row's key and value.</summary>
    public int SizeOf(int row)
    {
        ref var header = ref HeaderOf(row);
        return header.KeyBytes + header.ValueBytes;
    }

    /// <summary>Returns the offset after a row.</summary>
    public int After(int row) => row + HeaderBytes + SizeOf(row);

    /// <summary>Removes all rows.</summary>
    public void Clear() => End = 0;

    private ref Header HeaderOf(int row) => ref MemoryMarshal.AsRef<Header>(_bytes.AsSpan(row, HeaderBytes));

    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private struct Header
    {
        public StorageChangeKind Kind;
        public int KeyBytes;
        public int ValueBytes;
        public int Previous;
        public int Replacement;
    }
}
