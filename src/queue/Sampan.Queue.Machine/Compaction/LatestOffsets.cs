namespace Sampan.Queue.Machine.Compaction;

/// <summary>The latest offset of each key, in a table of fixed size that stores hashes instead of keys.</summary>
/// <remarks>
/// Of a key's hash, 32 bits choose the slot, and the other 96 are stored. A search passes 13 slots on average, so it
/// mistakes another key for its own about once in 2^92 searches.
/// </remarks>
internal sealed class LatestOffsets(int keysMax, (ulong, ulong) hashKey)
{
    // The distance of an offset from the base is at least 1, so that 0 marks a free slot.
    private readonly (ulong Hash, uint MoreHash, uint Distance)[] _slots =
        new (ulong, uint, uint)[keysMax + (keysMax / 4) + 1];

    private long _baseOffset;
    private int _count;

    /// <summary>Forgets all keys.</summary>
    public void Clear()
    {
        Array.Clear(_slots);
        _count = 0;
    }

    /// <summary>Records a message, unless the table has no room for it. The offsets ascend.</summary>
    public bool TryAdd(ReadOnlySpan<byte> key, long offset)
    {
        _baseOffset = _count == 0 ? offset - 1 : _baseOffset;
        var hash = SipHash.Of(key, hashKey);
        ref var slot = ref _slots[Find(hash)];
        if ((slot.Distance == 0 && _count == keysMax) || offset - _baseOffset > uint.MaxValue)
        {
            return false;
        }

        _count += slot.Distance == 0 ? 1 : 0;
        slot = (hash.First, (uint)(hash.Second >> 32), (uint)(offset - _baseOffset));
        return true;
    }

    /// <summary>Whether the key has a message after this offset.</summary>
    public bool HasLater(ReadOnlySpan<byte> key, long offset) =>
        _slots[Find(SipHash.Of(key, hashKey))].Distance is > 0 and var distance && _baseOffset + distance > offset;

    private int Find((ulong First, ulong Second) hash)
    {
        var position = (int)(((hash.Second & uint.MaxValue) * (ulong)_slots.Length) >> 32);
        while (_slots[position] is { Distance: > 0 } slot
            && (slot.Hash != hash.First || slot.MoreHash != hash.Second >> 32))
        {
            position = position + 1 == _slots.Length ? 0 : position + 1;
        }

        return position;
    }
}
