namespace Sampan.Running;

/// <summary>Counts the tasks that are in progress. Any thread.</summary>
internal sealed class TaskSet
{
    // Guards the fields below.
    private readonly Lock _gate = new();
    private int _count;
    private TaskCompletionSource? _idle;

    /// <summary>The number of tasks.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _count;
            }
        }
    }

    /// <summary>Adds a task, which reports its own failures.</summary>
    public void Add(Task task) => _ = FollowAsync(task);

    /// <summary>Completes when no task is in progress.</summary>
    public Task WhenIdleAsync()
    {
        lock (_gate)
        {
            return _count == 0
                ? Task.CompletedTask
                : (_idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    private async Task FollowAsync(Task task)
    {
        lock (_gate)
        {
            _count++;
        }

        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (--_count == 0)
            {
                _idle?.SetResult();
                _idle = null;
            }
        }
    }
}
