namespace Sampan.Transactional;

/// <summary>
/// Limits the calls that run at the same time. Callers, such as partitions, take turns. A tenant gets
/// a slot only while it has fewer than are free, so tenants whose calls hang leave slots for the others. Any thread.
/// </summary>
internal sealed class CallSlots(int count)
{
    // Guards all fields, and those of the callers.
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Name, bool IsTenant), Caller> _callers = [];
    private readonly LinkedList<Caller> _turns = [];
    private int _free = count;

    /// <summary>Waits for a slot. The caller must give it back with <see cref="Leave"/>, unless this throws.</summary>
    public async Task EnterAsync((string Name, bool IsTenant) name, CancellationToken stop)
    {
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            var caller = _callers.TryGetValue(name, out var known) ? known : _callers[name] = new Caller(name);
            if (caller.Waiters.Count == 0)
            {
                _turns.AddLast(caller);
            }

            caller.Waiters.Enqueue(waiter);
            Admit();
        }

        using var canceling = stop.Register(() => waiter.TrySetCanceled(stop));
        await waiter.Task.ConfigureAwait(false);
    }

    /// <summary>Gives a slot back.</summary>
    public void Leave((string Name, bool IsTenant) name)
    {
        lock (_gate)
        {
            _free++;
            _callers[name].Running--;
            ForgetIfIdle(_callers[name]);
            Admit();
        }
    }

    // Only a caller with a running call can be passed over, so the search is short.
    private void Admit()
    {
        while (_free > 0 && _turns.FirstOrDefault(one => !one.Name.IsTenant || one.Running < _free) is { } caller)
        {
            if (caller.Waiters.Dequeue().TrySetResult())
            {
                (_free, caller.Running) = (_free - 1, caller.Running + 1);
            }

            _turns.Remove(caller);
            if (caller.Waiters.Count > 0)
            {
                _turns.AddLast(caller);
            }

            ForgetIfIdle(caller);
        }
    }

    private void ForgetIfIdle(Caller caller)
    {
        if (caller is { Running: 0, Waiters.Count: 0 })
        {
            _callers.Remove(caller.Name);
        }
    }

    private sealed class Caller((string Name, bool IsTenant) name)
    {
        public (string Name, bool IsTenant) Name => name;

        public Queue<TaskCompletionSource> Waiters { get; } = [];

        public int Running { get; set; }
    }
}
