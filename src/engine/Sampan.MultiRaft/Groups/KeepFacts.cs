namespace Sampan.MultiRaft.Groups;

/// <summary>What decides whether a log keeps the entries that a member lacks (I-72).</summary>
internal readonly record struct KeepFacts
{
    /// <summary>
    /// What is kept behind a snapshot that is being sent, however small the state is. Another snapshot would be no
    /// faster, so without the entries the member would never catch up.
    /// </summary>
    public const long AfterSnapshotBytes = 64 * 1024 * 1024;

    /// <summary>The limit for all groups of a store. The location of each entry takes 12 bytes of memory.</summary>
    public const ulong StoreEntriesMax = 10_000_000;

    /// <summary>The size of the entries that the member lacks.</summary>
    public required long LackBytes { get; init; }

    /// <summary>The size of the state, which the member would get instead.</summary>
    public required long StateBytes { get; init; }

    /// <summary>Whether the entries follow a snapshot that the member gets.</summary>
    public required bool FollowSnapshot { get; init; }

    /// <summary>The size of what all groups of the store would keep, with this one.</summary>
    public required long StoreBytes { get; init; }

    /// <summary>The number of these entries.</summary>
    public required ulong StoreEntries { get; init; }

    /// <summary>Whether the log or a snapshot has found the disk full.</summary>
    public required bool IsOutOfSpace { get; init; }

    /// <summary>The size of the disk and its free space; null if they are unknown.</summary>
    public required (long TotalBytes, long FreeBytes)? Disk { get; init; }

    /// <summary>Whether the entries stay.</summary>
    public bool Keeps()
    {
        var worthBytes = FollowSnapshot ? Math.Max(StateBytes, AfterSnapshotBytes) : StateBytes;
        if (LackBytes > worthBytes || StoreEntries > StoreEntriesMax || IsOutOfSpace)
        {
            return false;
        }

        if (Disk is not var (totalBytes, freeBytes))
        {
            return true;
        }

        // The log can take twice the space of its entries, so half of the free space remains for everything else.
        if (StoreBytes > freeBytes / 4)
        {
            return false;
        }

        // On a nearly full disk, only a member without another way gets the space.
        return FollowSnapshot || freeBytes >= totalBytes / 10;
    }
}
