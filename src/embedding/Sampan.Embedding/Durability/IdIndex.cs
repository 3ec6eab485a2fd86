namespace Sampan.Durability;

/// <summary>
/// Tells in which records an ID can be, by a hash of 32 bits. It needs little more than 8 bytes for each ID, because
/// its entries lie in sorted arrays that grow in small steps. One thread.
/// </summary>
internal sealed class IdIndex
{
    private const int LeafEntriesMax = 512;
    private const int GrowthEntries = 16;

    // An entry is a hash and then the number of a record. Leaf i has the hashes from _firstHashes[i] up to the next
    // one, so equal hashes are always in one leaf.
    private readonly List<uint> _firstHashes = [0];
    private readonly List<List<ulong>> _leaves = [[]];

    /// <summary>The number of entries.</summary>
    public long Count { get; private set; }

    /// <summary>Adds an entry. It can exist several times.</summary>
    public void Add(uint hash, uint record)
    {
        var position = LeafOf(hash);
        var leaf = _leaves[position];
        if (leaf.Count == leaf.Capacity)
        {
            leaf.Capacity += GrowthEntries;
        }

        var entry = EntryOf(hash, record);
        leaf.Insert(FirstFrom(leaf, entry), entry);
        Count++;
        if (leaf.Count > LeafEntriesMax)
        {
            Split(position);
        }
    }

    /// <summary>Removes an entry that was added.</summary>
    public void Remove(uint hash, uint record)
    {
        var leaf = _leaves[LeafOf(hash)];
        var found = leaf.BinarySearch(EntryOf(hash, record));
        Base.Invariant.Holds(found >= 0);
        leaf.RemoveAt(found);
        Count--;
        if (leaf.Capacity - leaf.Count > 2 * GrowthEntries)
        {
            leaf.Capacity = leaf.Count + GrowthEntries;
        }
    }

    /// <summary>Returns the records of a hash.</summary>
    public uint[] Find(uint hash)
    {
        var leaf = _leaves[LeafOf(hash)];
        uint[] records = [];
        for (var i = FirstFrom(leaf, EntryOf(hash, 0)); i < leaf.Count && leaf[i] >> 32 == hash; i++)
        {
            records = [.. records, (uint)leaf[i]];
        }

        return records;
    }

    private static ulong EntryOf(uint hash, uint record) => ((ulong)hash << 32) | record;

    private static int FirstFrom(List<ulong> leaf, ulong entry) =>
        leaf.BinarySearch(entry) is var found and < 0 ? ~found : leaf.IndexOf(entry);

    private int LeafOf(uint hash)
    {
        var found = _firstHashes.BinarySearch(hash);
        return found >= 0 ? found : ~found - 1;
    }

    private void Split(int position)
    {
        var leaf = _leaves[position];
        var hash = (uint)(leaf[leaf.Count / 2] >> 32);
        var kept = FirstFrom(leaf, EntryOf(hash, 0));
        if (kept > 0)
        {
            _firstHashes.Insert(position + 1, hash);
            _leaves.Insert(position + 1, leaf[kept..]);
            _leaves[position] = leaf[..kept];
        }
    }
}
