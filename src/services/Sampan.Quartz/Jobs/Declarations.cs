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
    private string? _logged;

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

    /// <summary>Says what an administrator must correct, and logs it once; null if there is nothing.</summary>
    public string? Describe(JobTables tables)
    {
        var problem = DescribeSharing(tables) ?? DescribeUndeclared(tables);
        if (problem is not null && !string.Equals(problem, _logged, StringComparison.Ordinal))
        {
            Log.ScheduleWrong(scheduler.Logger, problem);
        }

        return _logged = problem;
    }

    private string? DescribeSharing(JobTables tables) => scheduler.Name is QuartzSchedulerOptions.DefaultInstanceName
        && tables.Nodes.Select(node => node.Application).Append(scheduler.Application).OfType<string>()
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList() is [var one, var other, ..]
            ? $"The applications {PlainText.Name(one)} and {PlainText.Name(other)} share their jobs, because both use "
                + "the default name of a scheduler. Give each its own InstanceName."
            : null;

    // An instance that has not published its declarations yet may declare the triggers itself.
    private string? DescribeUndeclared(JobTables tables) => tables.Undeclared
        .Where(trigger => trigger.Status == TriggerStatus.Waiting && Own?.Contains(trigger.Key) == false)
        .Select(trigger => PlainText.Name($"{trigger.Key}")).Order(StringComparer.Ordinal).ToList()
        is [var first, ..] all
            ? $"No running instance declares the trigger {first}{(all.Count > 1 ? $" (one of {all.Count})" : null)}, "
                + "but it still starts its job. Delete it with `sampan jobs delete`."
            : null;
}
