namespace Sampan.Etcd.Runtime.Locks;

/// <summary>A call that waits for the next change of a key. Its caller disposes it.</summary>
internal sealed class KeyWait : IDisposable
{
    private readonly Action<KeyWait> _remove;
    private readonly TaskCompletionSource _changed;

    /// <summary>Creates a wait that is removed when it is disposed, and whose task has these options.</summary>
    public KeyWait(Action<KeyWait> remove, TaskCreationOptions options)
    {
        _remove = remove;
        _changed = new TaskCompletionSource(options);
    }

    /// <summary>Completes when the key may have changed.</summary>
    public Task Changed => _changed.Task;

    /// <summary>Reports a change.</summary>
    public void End() => _changed.TrySetResult();

    /// <inheritdoc/>
    public void Dispose() => _remove(this);
}
