using Microsoft.Extensions.Logging;
using Sampan.Etcd.Maintenance;

namespace Sampan.Server.Stores;

/// <summary>
/// Activates the alarm that refuses puts while the process is short of memory, whatever the quota is. The rest of the
/// memory is for reads, deletes and compactions. Each store decides this for the requests of its clients. What members
/// have committed, every store applies.
/// </summary>
internal sealed class MemoryWatch
{
    /// <summary>The interval between two checks, as that of the quota.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The time between two garbage collections that this class starts. Without them, the memory of deleted keys would
    /// count until the collector runs by itself, which needs new objects.
    /// </summary>
    public static readonly TimeSpan CollectionInterval = TimeSpan.FromSeconds(5);

    private readonly MemoryBudget _budget;
    private readonly IProcessMemory _memory;
    private readonly MemoryAlarm _alarm;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    // The size of the responses at each check of the last two collection intervals.
    private readonly Queue<long> _responseBytes = new();
    private long? _collectedAt;

    /// <summary>Creates a watch that sets this alarm.</summary>
    public MemoryWatch(
        MemoryBudget budget, IProcessMemory memory, MemoryAlarm alarm, TimeProvider time, ILogger logger)
    {
        _budget = budget;
        _memory = memory;
        _alarm = alarm;
        _time = time;
        _logger = logger;
    }

    /// <summary>Returns the largest total size that responses have had since the previous call.</summary>
    public Func<long> TakeResponseBytes { get; init; } = () => 0;

    /// <summary>Reads the memory and sets the alarm. One caller at a time.</summary>
    public Task CheckAsync(CancellationToken stopping)
    {
        if ((_memory.AllocatedBytes > _budget.UsedBytesMax || _alarm.IsActive)
            && (_collectedAt is not { } last || _time.GetElapsedTime(last) >= CollectionInterval))
        {
            _collectedAt = _time.GetTimestamp();
            _memory.Collect();
        }

        // The collector reports a collection late if no other one follows.
        var bytes = Math.Min(_memory.KeptBytes, _memory.AllocatedBytes) - CountResponses();

        // The alarm ends at a lower limit, so that a store at the limit does not change with each put.
        var (wasShort, limit) = (_alarm.IsActive, _budget.UsedBytesMax);
        var isShort = bytes > (wasShort ? limit / 16 * 15 : limit);
        var reason = $"the process uses {bytes} of {_budget.TotalBytes} bytes of memory";
        _alarm.Reason = isShort ? reason : null;
        if (isShort && !wasShort)
        {
            Log.MemoryShort(_logger, reason);
        }
        else if (wasShort && !isShort)
        {
            Log.MemoryAgain(_logger, reason);
        }

        return Task.CompletedTask;
    }

    // Responses have their own budget, and readers must not stop the writes of others. A collection finds the responses
    // of its time, and keeps those that are built while it runs. So they count twice.
    private long CountResponses()
    {
        _responseBytes.Enqueue(TakeResponseBytes());
        if (_responseBytes.Count > 2 * CollectionInterval / Interval)
        {
            _responseBytes.Dequeue();
        }

        return 2 * _responseBytes.Max();
    }
}
