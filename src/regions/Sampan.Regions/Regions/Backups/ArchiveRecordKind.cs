namespace Sampan.Regions.Backups;

/// <summary>What a record of a <see cref="BackupArchive"/> contains. The values are in files.</summary>
internal enum ArchiveRecordKind : byte
{
    /// <summary>The time of the backup in ticks (8).</summary>
    Time = 1,

    /// <summary>The placement rules, as JSON.</summary>
    Rules = 2,

    /// <summary>The topics of the message queue, as JSON.</summary>
    Topics = 3,

    /// <summary>The state of etcd's group, in the format of etcd's snapshots.</summary>
    Etcd = 4,

    /// <summary>The group of a region (8), and its report.</summary>
    Region = 5,

    /// <summary>Keys of the preceding region, as the result of a scan.</summary>
    Keys = 6,

    /// <summary>A part of a file of messages, which the next <see cref="Partition"/> describes.</summary>
    Messages = 7,

    /// <summary>The state of a queue region with one partition.</summary>
    Partition = 8,

    /// <summary>The committed offsets of a consumer group, as JSON.</summary>
    Offsets = 9,

    /// <summary>The topics that could not be read completely. Absent if the release could not save messages.</summary>
    Omissions = 10,

    /// <summary>
    /// The voters of the cluster, as the setting <c>initial-cluster</c> lists them. Absent before 0.3.
    /// </summary>
    Members = 11,
}
