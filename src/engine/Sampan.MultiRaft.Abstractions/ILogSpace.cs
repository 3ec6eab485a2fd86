using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>The space that the entries of a log use and its disk has. Any thread. No call uses the disk.</summary>
internal interface ILogSpace
{
    /// <summary>The size of the disk and its free space, as they were recently; null if they are unknown.</summary>
    (long TotalBytes, long FreeBytes)? Disk { get; }

    /// <summary>Adds up the sizes of the durable entries of a group in a range. It visits each of them.</summary>
    long CountBytes(GroupId group, IndexRange range);
}
