using Sampan.Model;

namespace Sampan.Composition;

/// <summary>
/// A background job of a store: its place, its trigger, and one step. <see cref="StoreJobs"/> runs one step at a time.
/// A job without a trigger ends with its first successful step.
/// </summary>
/// <param name="Name">Its name in messages for operators.</param>
/// <param name="Step">Does the work once. The token is canceled when the store stops.</param>
internal sealed record StoreJob(string Name, Func<CancellationToken, Task> Step)
{
    /// <summary>The job begins when this store has a replica of this group. Until then, it uses no timer.</summary>
    public GroupId? Needs { get; init; }

    /// <summary>Returns the time between the beginnings of two steps. The runner calls it after each step.</summary>
    public Func<TimeSpan>? Interval { get; init; }

    /// <summary>Returns a task that triggers the next step early. The runner takes it before each step.</summary>
    public Func<Task>? NextChange { get; init; }

    /// <summary>Whether the first step waits for the trigger too.</summary>
    public bool IsDelayed { get; init; }

    /// <summary>
    /// Whether the store only reports an unexpected exception of the job. A violated invariant stops it in any case.
    /// </summary>
    public bool IsOptional { get; init; }

    /// <summary>Declares a job with a fixed interval.</summary>
    public static StoreJob Every(TimeSpan interval, string name, Func<CancellationToken, Task> step) =>
        new(name, step) { Interval = () => interval };

    /// <summary>Declares a job whose step is one term in which the store leads a group.</summary>
    public static StoreJob AsLeader(StoreHost host, GroupId group, string name, Func<LeaderTerm, Task> work) =>
        new(name, stopping => host.LeadAsync(group, work, stopping)) { Needs = group };
}
