namespace Sampan.Etcd.Machine.Backup;

/// <summary>
/// What the first pages of a bbolt file say about the rest: the page of its root, and the number of its pages.
/// </summary>
internal readonly record struct BoltLayout(long Root, long Pages)
{
    /// <summary>The size of the file.</summary>
    public long SizeBytes => Pages * BoltFormat.PageBytes;
}
