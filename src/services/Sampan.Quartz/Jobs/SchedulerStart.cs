using Quartz;
using Quartz.Extensibility;
using Sampan.Earlier;

namespace Sampan.Jobs;

/// <summary>
/// The start of a scheduler. Quartz creates it and stores the jobs of the program in one step, which waits for the
/// cluster. If the cluster does not answer, the program gets the scheduler before its jobs are stored.
/// </summary>
internal sealed class SchedulerStart : ISchedulerPlugin
{
    private readonly TaskCompletionSource<IScheduler> _created = new(
        TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly TaskCompletionSource _outage = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // A detached scheduler also gets calls from the application while Quartz creates it.
    private readonly AsyncLocal<bool> _isCreator = new();

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly HashSet<TriggerKey> _triggers = [];
    private bool _isComplete;
    private string? _failure;

    /// <summary>The host that has named the scheduler; null if the application has stated the name.</summary>
    public SchedulerHost? NamedBy { get; set; }

    /// <summary>The name under which the cluster stores the scheduler. It is set before any job starts.</summary>
    public string StoredName { get; set; } = string.Empty;

    /// <summary>Whether the jobs of the program are stored, or never will be.</summary>
    public bool IsComplete
    {
        get
        {
            lock (_gate)
            {
                return _isComplete;
            }
        }
    }

    /// <summary>Why the scheduler has ended before it could start; null if it has not.</summary>
    public string? Failure
    {
        get
        {
            lock (_gate)
            {
                return _failure;
            }
        }
    }

    /// <summary>Whether the program has, or gets, the scheduler before its jobs are stored.</summary>
    public bool IsDetached => _outage.Task.IsCompleted;

    /// <summary>Whether the caller is Quartz, which stores the jobs of <c>AddQuartz</c>.</summary>
    public bool IsDeclaring => _isCreator.Value && !IsComplete;

    /// <summary>The triggers of <c>AddQuartz</c>; null until all are stored. The set never changes afterward.</summary>
    public IReadOnlySet<TriggerKey>? Declared => IsComplete && Failure is null ? _triggers : null;

    /// <summary>Completes when the start has ended.</summary>
    public Task Completion => _completed.Task;

    /// <summary>The calling method creates the scheduler.</summary>
    public void Begin() => _isCreator.Value = true;

    /// <summary>Remembers a trigger if <see cref="IsDeclaring"/>.</summary>
    public bool MaybeDeclare(TriggerKey trigger)
    {
        lock (_gate)
        {
            return IsDeclaring && _triggers.Add(trigger);
        }
    }

    /// <summary>Whether a trigger is one of <c>AddQuartz</c>, as far as they are known.</summary>
    public bool Declares(TriggerKey trigger)
    {
        lock (_gate)
        {
            return _triggers.Contains(trigger);
        }
    }

    /// <summary>Quartz calls this before it stores the jobs of the program.</summary>
    public ValueTask Initialize(
        string pluginName, IScheduler scheduler, CancellationToken cancellationToken = default)
    {
        _created.TrySetResult(scheduler);
        return ValueTask.CompletedTask;
    }

    /// <summary>The cluster does not answer, so the program should not wait any longer.</summary>
    public void Detach() => _outage.TrySetResult();

    /// <summary>Returns the scheduler after <see cref="Detach"/>.</summary>
    public async Task<IScheduler> WhenDetachedAsync()
    {
        await _outage.Task.ConfigureAwait(false);
        return await _created.Task.ConfigureAwait(false);
    }

    /// <summary>The start has ended.</summary>
    public void Complete(string? failure)
    {
        lock (_gate)
        {
            (_isComplete, _failure) = (true, failure);
            _completed.TrySetResult();
        }
    }
}
