using Sampan.Model;

namespace Sampan.Raft.Events;

/// <summary>Input for a state machine, in this order: a snapshot, committed entries, answered reads.</summary>
internal sealed class ApplyTask
{
    internal ApplyTask(GroupId group) => Group = group;

    /// <summary>The group whose state machine it is.</summary>
    public GroupId Group { get; }

    /// <summary>A snapshot to install first. It is durable and recorded in the log.</summary>
    public SnapshotMeta? Snapshot { get; internal set; }

    /// <summary>Committed and locally durable entries. An entry is handed out once per process run.</summary>
    public IndexRange Committed { get; internal set; }

    /// <summary>Reads whose index is known, or that failed.</summary>
    public List<ReadState> Reads { get; } = [];
}
