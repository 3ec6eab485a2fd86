using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Engine;

namespace Sampan.Regions.Storage;

/// <summary>
/// The current values of keys that were read recently. The rows are in a ring of large blocks, so they cause no work
/// for the garbage collector, and the oldest block is evicted as a whole. Not thread-safe.
/// </summary>
/// <remarks>
/// Batches are numbered, and each bucket of the index has the number of the last batch that changed one of its keys. A
/// reader names the last batch that it certainly sees. If the bucket has a higher number, the current value may differ
/// from the one that the reader must see, so the reader neither finds nor adds a row.
/// </remarks>
internal sealed class RowCache
{
    private const int Blocks = 64;

    // A bucket is one cache line: the number of the batch, then slots. A slot has the position of a row, and 16 bits of
    // the hash of its key.
    private const int BucketLongs = 8;
    private const int TagBits = 16;
    private const long PositionMax = 1L << (63 - TagBits);

    // A row has the lengths of its key and value (2 bytes each), the key and the value.
    private const int HeaderBytes = 4;
    private const int RowBytesMax = 16 << 10;

    private readonly long[] _index;
    private readonly byte[]?[] _blocks = new byte[Blocks][];
    private readonly int _blockBytes;

    // Positions only rise. Rows below the first one are evicted, so that an empty slot names no row.
    private long _first = 1;
    private long _end = 1;
    private long _clearedBy;

    /// <summary>An empty cache. A sixteenth of its capacity is for the index, and the rest for blocks.</summary>
    public RowCache(long capacityBytes)
    {
        _index = new long[Math.Clamp(capacityBytes / 16 / sizeof(long) / BucketLongs, 1, 1 << 24) * BucketLongs];
        _blockBytes = (int)Math.Clamp((capacityBytes - (capacityBytes / 16)) / Blocks, 1, 1 << 28);
    }

    /// <summary>Returns a copy of the value that a key had after a batch; null if the cache does not know it.</summary>
    public byte[]? Find(ReadOnlySpan<byte> key, long seenBatch)
    {
        var bucket = BucketOf(key, out var tag);
        return IsCurrent(bucket, seenBatch) && SlotOf(key, bucket, tag, out var value) > 0 ? value.ToArray() : null;
    }

    /// <summary>Adds the value that a key had after a batch, unless it is large or may have changed since.</summary>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long seenBatch)
    {
        var bucket = BucketOf(key, out var tag);
        var size = HeaderBytes + key.Length + value.Length;
        if (size > Math.Min(RowBytesMax, _blockBytes) || !IsCurrent(bucket, seenBatch)
            || SlotOf(key, bucket, tag, out _) > 0)
        {
            return;
        }

        var position = Allocate(size);
        var row = RowAt(position);
        BinaryPrimitives.WriteUInt16LittleEndian(row, (ushort)key.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(row[2..], (ushort)value.Length);
        key.CopyTo(row[HeaderBytes..]);
        value.CopyTo(row[(HeaderBytes + key.Length)..]);

        var oldest = 1;
        for (var slot = 2; slot < BucketLongs; slot++)
        {
            oldest = bucket[slot] < bucket[oldest] ? slot : oldest;
        }

        bucket[oldest] = (position << TagBits) | tag;
    }

    /// <summary>
    /// Applies a put or deletion of a batch, before any reader can see it in the storage. A new value of the same size
    /// replaces the cached one. Any other change removes the row.
    /// </summary>
    public void Apply(in StorageChange change, long number)
    {
        if (_first == _end)
        {
            // The caches of followers are mostly empty, and reading a bucket would miss the processor's cache.
            Clear(number);
            return;
        }

        var bucket = BucketOf(change.Key.Span, out var tag);
        bucket[0] = Math.Max(bucket[0], number);
        if (SlotOf(change.Key.Span, bucket, tag, out var value) is not (> 0 and var slot))
        {
            return;
        }

        if (change.Kind == StorageChangeKind.Put && change.Value.Length == value.Length)
        {
            change.Value.Span.CopyTo(value);
        }
        else
        {
            bucket[slot] = 0;
        }
    }

    /// <summary>Removes all rows, as if a batch had changed all keys.</summary>
    public void Clear(long number) => (_first, _clearedBy) = (_end, Math.Max(_clearedBy, number));

    private bool IsCurrent(ReadOnlySpan<long> bucket, long seenBatch) => Math.Max(bucket[0], _clearedBy) <= seenBatch;

    private Span<long> BucketOf(ReadOnlySpan<byte> key, out ushort tag)
    {
        // The multiplication spreads the similar checksums of similar keys.
        var hash = unchecked(Crc32C.Of(key) * 0x9E3779B97F4A7C15UL);
        tag = unchecked((ushort)(hash >> TagBits));
        var bucket = (int)(((hash >> 32) * (ulong)(_index.Length / BucketLongs)) >> 32);
        return _index.AsSpan(bucket * BucketLongs, BucketLongs);
    }

    // Returns 0 if the key has no row.
    private int SlotOf(ReadOnlySpan<byte> key, ReadOnlySpan<long> bucket, ushort tag, out Span<byte> value)
    {
        for (var slot = 1; slot < BucketLongs; slot++)
        {
            var position = bucket[slot] >> TagBits;
            if (unchecked((ushort)bucket[slot]) != tag || position < _first)
            {
                continue;
            }

            var row = RowAt(position);
            if (row.Slice(HeaderBytes, BinaryPrimitives.ReadUInt16LittleEndian(row)).SequenceEqual(key))
            {
                value = row.Slice(HeaderBytes + key.Length, BinaryPrimitives.ReadUInt16LittleEndian(row[2..]));
                return slot;
            }
        }

        value = default;
        return 0;
    }

    // A row lies within one block.
    private long Allocate(int size)
    {
        if (_end + size + _blockBytes >= PositionMax)
        {
            // After 128 TiB of rows. The buckets keep the numbers of their batches.
            for (var i = 0; i < _index.Length; i++)
            {
                _index[i] = i % BucketLongs == 0 ? _index[i] : 0;
            }

            (_first, _end) = (1, 1);
        }

        var left = _blockBytes - (_end % _blockBytes);
        var position = size <= left ? _end : _end + left;
        _end = position + size;
        _first = Math.Max(_first, ((position / _blockBytes) - (Blocks - 1)) * _blockBytes);
        return position;
    }

    private Span<byte> RowAt(long position)
    {
        var (block, offset) = Math.DivRem(position, _blockBytes);
        return (_blocks[block % Blocks] ??= new byte[_blockBytes]).AsSpan((int)offset);
    }
}
