namespace Sampan.Model;

/// <summary>
/// One write of one group. Only these and the records of the store itself are written to the log. Tasks of a group are
/// written in the order of their numbers. The messages of a task are sent only when it and all earlier tasks are
/// durable. The core fills a task; after that it does not change.
/// </summary>
public sealed class PersistTask
{
    /// <summary>Creates an empty task.</summary>
    public PersistTask(GroupId group, ulong number)
    {
        Group = group;
        Number = number;
    }

    /// <summary>The group whose log is written.</summary>
    public GroupId Group { get; }

    /// <summary>
    /// Returned to the replica when the task is durable. Starts at 1 in each process run of a replica.
    /// </summary>
    public ulong Number { get; }

    /// <summary>Term, vote and commit index; set if term or vote changed or if anything else is written.</summary>
    public HardState? HardState { get; set; }

    /// <summary>Entries by ascending index. Existing entries at or above the first of them are truncated.</summary>
    public List<Entry> Entries { get; } = [];

    /// <summary>A received snapshot that replaces the log or, if <see cref="KeepsLog"/>, is only recorded.</summary>
    public SnapshotMeta? Snapshot { get; set; }

    /// <summary>
    /// Whether <see cref="Snapshot"/> does not change the log. The log already contains the snapshot's last entry; the
    /// replica requested the snapshot because it had no usable one.
    /// </summary>
    public bool KeepsLog { get; set; }

    /// <summary>Messages that depend on what this task or an earlier one makes durable.</summary>
    public List<Message> AfterPersist { get; } = [];

    /// <summary>Whether the task writes anything. If not, it only keeps its messages in order.</summary>
    public bool NeedsWrite => HardState is not null || Entries.Count > 0 || Snapshot is not null;
}
