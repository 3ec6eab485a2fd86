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
            if (jobs.Find(key) is { IsDeclared: false, IsTakenOver: false } trigger && !jobs.IsFull)
            {
                jobs.Put(trigger.AsDeclared());
            }
        }
    }

    /// <summary>Plans a change of the application, and records which of its triggers need no declaration.</summary>
    public T Plan<T>(JobTransaction jobs, Func<JobTransaction, T> change)
    {
        var result = change(jobs);
        TakeOver(jobs);
        return result;
    }

    /// <summary>Makes a trigger that was taken over depend on its declaration again. Returns whether it did.</summary>
    public static bool TakeBack(JobTransaction jobs, TriggerKey key)
    {
        if (jobs.Find(key) is not { IsTakenOver: true } stored)
        {
            return false;
        }

        jobs.PutNew(stored.With(stored.Status, stored.Pause).DeclaredAs(stored.Declaration));
        return true;
    }

    /// <summary>Whether a trigger that an instance schedules at run time must fire without a declaration.</summary>
    /// <param name="wasTakenOver">Whether the stored trigger does.</param>
    /// <param name="isDeclared">Whether it is marked, or a running instance would mark it.</param>
    /// <param name="isOwn">Whether the scheduling instance declares it, and so only changes its times.</param>
    public static bool IsTakenOver(bool wasTakenOver, bool isDeclared, bool isOwn) =>
        wasTakenOver || (isDeclared && !isOwn);

    /// <summary>Returns the triggers that have stopped firing, and logs each of them once.</summary>
    public List<StoredTrigger> FindHeld(JobTables tables)
    {
        List<StoredTrigger> held = [.. tables.Undeclared
            .Where(trigger => trigger.Status == TriggerStatus.Waiting && Own?.Contains(trigger.Key) == false)];
        HashSet<TriggerKey> keys = [.. held.Select(trigger => trigger.Key)];
        foreach (var key in keys.Except(_logged))
        {
            Log.TriggerUndeclared(scheduler.Logger, PlainText.Name($"{key}"));
        }

        _logged = keys;
        return held;
    }

    private void TakeOver(JobTransaction jobs)
    {
        if (scheduler.Start.IsDeclaring)
        {
            return;
        }

        foreach (var key in jobs.Scheduled)
        {
            if (jobs.Find(key) is not { IsTakenOver: false } trigger)
            {
                continue;
            }

            var before = jobs.Tables.Find(key);
            var isDeclared = before?.IsDeclared == true || jobs.Tables.IsListed(trigger);
            if (IsTakenOver(before?.IsTakenOver == true, isDeclared, scheduler.Start.Declares(key)))
            {
                jobs.PutNew(trigger.AsTakenOver());
            }
        }
    }
}
