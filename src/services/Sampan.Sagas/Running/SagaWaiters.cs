namespace Sampan.Running;

/// <summary>The callers that wait for a change of a saga. Any thread.</summary>
internal sealed class SagaWaiters
{
    // Guards _waiting.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<TaskCompletionSource>> _waiting = new(StringComparer.Ordinal);

    /// <summary>Adds a caller, which then reads the saga. It must call <see cref="Remove"/> afterward.</summary>
    public TaskCompletionSource Add(string id)
    {
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _waiting.TryAdd(id, []);
            _waiting[id].Add(waiter);
        }

        return waiter;
    }

    /// <summary>Removes a caller.</summary>
    public void Remove(string id, TaskCompletionSource waiter)
    {
        lock (_gate)
        {
            var all = _waiting[id];
            all.Remove(waiter);
            if (all.Count == 0)
            {
                _waiting.Remove(id);
            }
        }
    }

    /// <summary>Wakes the callers of a saga.</summary>
    public void Wake(string id)
    {
        lock (_gate)
        {
            _waiting.GetValueOrDefault(id)?.ForEach(waiter => waiter.TrySetResult());
        }
    }

    /// <summary>Wakes all callers.</summary>
    public void WakeAll()
    {
        lock (_gate)
        {
            foreach (var waiter in _waiting.Values.SelectMany(all => all))
            {
                waiter.TrySetResult();
            }
        }
    }
}
