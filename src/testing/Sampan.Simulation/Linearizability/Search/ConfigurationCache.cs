using Sampan.Base;

namespace Sampan.Linearizability.Search;

/// <summary>
/// The configurations that a search has visited: the placed operations and the resulting state (Wing and Gong 1993; the
/// cache is Lowe's, 2017). A set of placed operations is stored as its complement: the first return of an unplaced
/// operation, and the earlier calls of unplaced operations. There are at most as many of these as clients, so an entry
/// takes some dozens of bytes, however long the history is. A bit array would take one bit per operation.
/// <para>
/// Unanswered operations are stored separately, as the number of placed operations of each class of equal ones. A
/// configuration is covered by another one if that has the same answered operations and the same state, and used at
/// most as many unanswered operations of each class. Then everything that is possible from the first is possible from
/// the second.
/// </para>
/// <para>
/// Invariant: an entry never crosses the end of a chunk, and the table is at most half full. An entry consists of the
/// lower half of the hash (the table has the upper one), the state, the open return, the lengths of both lists, and the
/// lists.
/// </para>
/// </summary>
internal sealed class ConfigurationCache
{
    /// <summary>
    /// The highest allowed limit. An entry's address has 32 bits, enough for 16 GiB of entries, and the table's length
    /// is an int. Half of that is safe for both.
    /// </summary>
    public const long SizeBytesMax = 8L << 30;

    private const int ChunkBits = 14;
    private const int ChunkLength = 1 << ChunkBits;
    private const int HeaderLength = 5;
    private const int SlotsAtStart = 1024;

    private readonly List<int[]> _chunks = [new int[ChunkLength]];
    private ulong[] _slots = new ulong[SlotsAtStart];
    private int _count;
    private int _chunk;
    private int _used;

    /// <summary>The size of the table and the entries. The first chunk is always allocated.</summary>
    public long SizeBytes => ((long)_slots.Length * sizeof(ulong)) + ((_chunk + 1L) * ChunkLength * sizeof(int));

    /// <summary>
    /// Removes all entries. A small table and one chunk stay allocated, because most partitions need no more.
    /// </summary>
    public void Clear()
    {
        _chunks.RemoveRange(1, _chunks.Count - 1);
        if (_slots.Length > SlotsAtStart)
        {
            _slots = new ulong[SlotsAtStart];
        }
        else
        {
            Array.Clear(_slots);
        }

        _count = 0;
        _chunk = 0;
        _used = 0;
    }

    /// <summary>
    /// Returns whether the configuration is covered. If it is not, it is added, up to the size limit.
    /// </summary>
    public CacheAnswer Visit(in SearchConfiguration configuration, long sizeBytesMax)
    {
        var mask = (ulong)_slots.Length - 1;
        var slot = configuration.Hash & mask;
        while (_slots[slot] != 0)
        {
            // The upper half of the hash excludes most other configurations without access to their entries.
            if (_slots[slot] >> 32 == configuration.Hash >> 32 && Covers(Entry(_slots[slot]), configuration))
            {
                return CacheAnswer.Covered;
            }

            slot = (slot + 1) & mask;
        }

        var length = HeaderLength + configuration.Missing.Length + configuration.Unanswered.Length;
        var isFull = length > ChunkLength
            || (_used + length > ChunkLength && SizeBytes + (ChunkLength * sizeof(int)) > sizeBytesMax)
            || ((_count + 1) * 2L > _slots.Length && SizeBytes + (_slots.Length * 2L * sizeof(ulong)) > sizeBytesMax);
        if (isFull)
        {
            return CacheAnswer.Full;
        }

        _slots[slot] = (configuration.Hash & ~0xFFFFFFFFUL) | (Store(configuration, length) + 1u);
        _count++;
        if (_count * 2L > _slots.Length)
        {
            Grow();
        }

        return CacheAnswer.New;
    }

    private static bool Covers(ReadOnlySpan<int> entry, in SearchConfiguration configuration)
    {
        var isSame = entry[1] == configuration.State && entry[2] == configuration.OpenReturn
            && entry[3] == configuration.Missing.Length
            && entry.Slice(HeaderLength, entry[3]).SequenceEqual(configuration.Missing);
        return isSame && SpentNoMore(entry.Slice(HeaderLength + entry[3], entry[4]), configuration.Unanswered);
    }

    // Both lists are pairs of class and count, ascending by class, without zero counts.
    private static bool SpentNoMore(ReadOnlySpan<int> before, ReadOnlySpan<int> now)
    {
        var j = 0;
        for (var i = 0; i < before.Length; i += 2)
        {
            while (j < now.Length && now[j] < before[i])
            {
                j += 2;
            }

            if (j >= now.Length || now[j] != before[i] || now[j + 1] < before[i + 1])
            {
                return false;
            }
        }

        return true;
    }

    private ReadOnlySpan<int> Entry(ulong slot)
    {
        var place = (uint)slot - 1;
        var span = _chunks[(int)(place >> ChunkBits)].AsSpan((int)(place & (ChunkLength - 1)));
        return span[..(HeaderLength + span[3] + span[4])];
    }

    private uint Store(in SearchConfiguration configuration, int length)
    {
        if (_used + length > ChunkLength)
        {
            _chunks.Add(new int[ChunkLength]);
            _chunk++;
            _used = 0;
        }

        Invariant.Holds(_used + length <= ChunkLength);
        Invariant.Holds(_chunk <= uint.MaxValue >> ChunkBits);
        var entry = _chunks[_chunk].AsSpan(_used, length);
        entry[0] = (int)(uint)configuration.Hash;
        entry[1] = configuration.State;
        entry[2] = configuration.OpenReturn;
        entry[3] = configuration.Missing.Length;
        entry[4] = configuration.Unanswered.Length;
        configuration.Missing.CopyTo(entry[HeaderLength..]);
        configuration.Unanswered.CopyTo(entry[(HeaderLength + configuration.Missing.Length)..]);
        var place = ((uint)_chunk << ChunkBits) | (uint)_used;
        _used += length;
        return place;
    }

    private void Grow()
    {
        var old = _slots;
        _slots = new ulong[old.Length * 2];
        var mask = (ulong)_slots.Length - 1;
        foreach (var content in old)
        {
            if (content != 0)
            {
                var slot = (uint)Entry(content)[0] & mask;
                while (_slots[slot] != 0)
                {
                    slot = (slot + 1) & mask;
                }

                _slots[slot] = content;
            }
        }

        Invariant.Holds(_count * 2L <= _slots.Length);
    }
}
