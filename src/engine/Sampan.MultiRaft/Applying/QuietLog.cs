using Sampan.Model;

namespace Sampan.MultiRaft.Applying;

/// <summary>
/// Finds out when a group with an <see cref="Abstractions.IDurableStateMachine"/> has a long log, but almost no writes
/// anymore. Its log would stay for ever, and with many such groups, the log of a store and the time of its start would
/// grow with its data. Apply worker only.
/// </summary>
internal sealed class QuietLog
{
    // The ends of the last two calls of the state machine.
    private (LogId Last, ConfigurationEntry Configuration, long TimeTicks)? _before;
    private (LogId Last, ConfigurationEntry Configuration, long TimeTicks)? _latest;

    /// <summary>Whether the log has grown enough for a snapshot since it was last shortened.</summary>
    public bool IsLong { get; set; }

    /// <summary>Whether the snapshot worker will ask for the next check.</summary>
    public bool IsCheckDue { get; set; }

    /// <summary>The bytes of the entries since the last check.</summary>
    public long Bytes { get; set; }

    /// <summary>The state machine has applied entries of this size.</summary>
    public void Applied(ApplyQueue queue, long bytes)
    {
        (_before, _latest) = (_latest, (queue.Applied, queue.Configuration, queue.TimeTicks));
        Bytes += bytes;
    }

    /// <summary>Returns those of the last two positions above an index at which a snapshot is possible.</summary>
    public SnapshotMeta[] PositionsAbove(ulong index) =>
    [
        .. new[] { _before, _latest }.OfType<(LogId Last, ConfigurationEntry Configuration, long TimeTicks)>()
            .Where(end => end.Last.Index > index && end.Configuration.Index <= end.Last.Index)
            .Select(end => new SnapshotMeta(end.Last, end.Configuration, end.TimeTicks)),
    ];
}
