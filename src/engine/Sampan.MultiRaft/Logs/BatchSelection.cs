using Sampan.Base;
using Sampan.Model;

namespace Sampan.MultiRaft.Logs;

/// <summary>
/// Chooses the items of the log's next batch, from the oldest one on. Small tasks overtake the large tasks of other
/// groups. While that happens, a batch has only a few large tasks, because a small task waits for the batch that is
/// being written, and for its own. Log writer only.
/// </summary>
/// <remarks>
/// The order that recovery needs is kept: 1. If a task is left in the queue, so are all later tasks of its group. 2. A
/// record can concern any group, so it overtakes nothing, and nothing overtakes it. 3. The oldest item is always taken,
/// so none waits forever.
/// </remarks>
internal sealed class BatchSelection
{
    /// <summary>The size from which a task is large.</summary>
    public const int LargeBytes = 64 * 1024;

    /// <summary>While other groups write, a batch with so many bytes of large tasks takes no more of them.</summary>
    public const int BulkBytesMax = 256 * 1024;

    // Without small tasks of other groups for this time, a limit would only cost throughput.
    private static readonly TimeSpan _memory = TimeSpan.FromSeconds(1);

    private readonly Func<LogItem, bool> _takes;
    private readonly HashSet<GroupId> _left = [];

    // The groups that have written a large task, since the start of the current period and in the period before.
    private HashSet<GroupId> _bulky = [];
    private HashSet<GroupId> _bulkyBefore = [];
    private Instant _periodEnd = Instant.Zero;
    private Instant _limitedUntil = Instant.Zero;
    private Instant _now;
    private long _budgetBytes;
    private long _bulkBytes;
    private bool _isEmpty;
    private bool _isEnded;

    /// <summary>Creates it for a log without large tasks.</summary>
    public BatchSelection() => _takes = Takes;

    /// <summary>Begins a batch, and returns the function that decides about each item of the queue in turn.</summary>
    public Func<LogItem, bool> Begin(Instant now, long batchBytesMax)
    {
        if (_periodEnd <= now)
        {
            (_bulky, _bulkyBefore, _periodEnd) = (_bulkyBefore, _bulky, now.After(_memory));
            _bulky.Clear();
        }

        _left.Clear();
        (_now, _budgetBytes, _bulkBytes, _isEmpty, _isEnded) = (now, batchBytesMax, 0, true, false);
        return _takes;
    }

    private bool Takes(LogItem item)
    {
        _isEnded |= (!_isEmpty && item.Cost > _budgetBytes) || (item.Task is null && _left.Count > 0);
        if (_isEnded || (item.Task is { } task && !Takes(task, item.Cost)))
        {
            return false;
        }

        (_budgetBytes, _isEmpty) = (_budgetBytes - item.Cost, false);
        return true;
    }

    private bool Takes(PersistTask task, long bytes)
    {
        var isLarge = bytes >= LargeBytes;
        if (isLarge)
        {
            _bulky.Add(task.Group);
        }
        else if (task.Entries.Count > 0 && !_bulky.Contains(task.Group) && !_bulkyBefore.Contains(task.Group))
        {
            _limitedUntil = _now.After(_memory);
        }

        if (_left.Contains(task.Group) || (isLarge && _bulkBytes >= BulkBytesMax && _now < _limitedUntil))
        {
            _left.Add(task.Group);
            return false;
        }

        _bulkBytes += isLarge ? bytes : 0;
        return true;
    }
}
