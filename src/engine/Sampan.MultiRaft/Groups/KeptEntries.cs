namespace Sampan.MultiRaft.Groups;

/// <summary>The entries that all groups of a store keep for their members. Any group worker.</summary>
internal sealed class KeptEntries(int workers)
{
    // Each worker writes only its own elements. An outdated value of another worker delays a compaction a little.
    private readonly long[] _bytes = new long[workers];
    private readonly long[] _entries = new long[workers];

    /// <summary>Their size.</summary>
    public long Bytes => _bytes.Sum();

    /// <summary>Their number.</summary>
    public ulong Entries => (ulong)_entries.Sum();

    /// <summary>Adds to what the groups of a worker keep; negative to subtract.</summary>
    public void Add(int worker, long bytes, long entries)
    {
        _bytes[worker] += bytes;
        _entries[worker] += entries;
    }
}
