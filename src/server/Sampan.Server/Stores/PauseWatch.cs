using Microsoft.Extensions.Logging;

namespace Sampan.Server.Stores;

/// <summary>
/// Logs each pause of the process that lasts half an election timeout or more, and whether garbage collection caused
/// it. The watchdog of the workers cannot see such a pause, because it is stopped too.
/// </summary>
internal sealed class PauseWatch(IProcessMemory memory, TimeSpan electionTimeout, TimeProvider time, ILogger logger)
{
    /// <summary>The interval between two checks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private long _checkedAt = time.GetTimestamp();
    private TimeSpan _collecting = memory.TotalPauses;

    /// <summary>Logs the pause since the last check, if there was one. One caller at a time.</summary>
    public Task CheckAsync(CancellationToken stopping)
    {
        var (total, now) = (memory.TotalPauses, time.GetTimestamp());
        var (late, collecting) = (time.GetElapsedTime(_checkedAt, now) - Interval, total - _collecting);
        (_checkedAt, _collecting) = (now, total);
        var (limit, timeout) = (electionTimeout / 2, (long)electionTimeout.TotalMilliseconds);
        if (collecting >= limit || (late >= limit && collecting >= late / 2))
        {
            Log.CollectionPause(logger, (long)collecting.TotalMilliseconds, timeout);
        }
        else if (late >= limit)
        {
            Log.ProcessPause(logger, (long)late.TotalMilliseconds, timeout);
        }

        return Task.CompletedTask;
    }
}
