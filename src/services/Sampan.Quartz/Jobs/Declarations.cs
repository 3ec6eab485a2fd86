using Quartz;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>
/// Compares what the instances declare with what is stored. Each node lists its declared triggers, and then marks them,
/// so a marked trigger that no node lists was left by an earlier version of the application. The lock of the database
/// guards this class.
/// </summary>
internal sealed class Declarations(SchedulerServices scheduler)
{
    private HashSet<TriggerKey> _logged = [];

    /// <summary>The triggers that this instance declares; null until all of them are stored.</summary>
    public IReadOnlySet<TriggerKey>? Own => scheduler.Start.Declared;

    /// <summary>Marks as many triggers of this node as fit. Their change causes another call.</summary>
    public void Mark(JobTransaction jobs)
    {
        if (Own is null)
        {
            return;
        }

        foreach (var key in Own)
        {
            if (jobs.Find(key) is { IsDeclared: false } trigger && !jobs.IsFull)
            {
                jobs.Put(trigger.AsDeclared());
            }
        }
    }

    /// <summary>Logs once that a trigger has stopped firing, and returns how many have.</summary>
    public int LogUndeclared(JobTables tables)
    {
        HashSet<TriggerKey> undeclared = [.. tables.Undeclared
            .Where(trigger => trigger.Status == TriggerStatus.Waiting && Own?.Contains(trigger.Key) == false)
            .Select(trigger => trigger.Key)];
        foreach (var key in undeclared.Except(_logged))
        {
            Log.TriggerUndeclared(scheduler.Logger, PlainText.Name($"{key}"));
        }

        _logged = undeclared;
        return undeclared.Count;
    }
}
