using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>A read with a function, and with its own result and cancellation.</summary>
/// <remarks>It has a task, because a caller that blocks on a lone read must be able to block on this one.</remarks>
internal sealed class SharedRead<TState, TResult> : TaskCompletionSource<TResult>, ISharedRead
    where TState : class, new()
{
    private readonly StateReader<TState, TResult> _reader;
    private readonly CancellationTokenRegistration _registration;

    /// <summary>Creates a read. Its cancellation ends the wait, not the read.</summary>
    public SharedRead(StateReader<TState, TResult> reader, CancellationToken cancellation)
    {
        _reader = reader;
        _registration = cancellation.UnsafeRegister(
            static (state, token) => (state as TaskCompletionSource<TResult>)?.TrySetCanceled(token), this);
    }

    /// <inheritdoc/>
    public void Read(IStateMachine machine) => _reader.Read(machine, applied: default);

    /// <inheritdoc/>
    public void Complete()
    {
        if (_reader.Failure is { } failure)
        {
            Fail(failure);
            return;
        }

        _registration.Unregister();
        TrySetResult(_reader.Result);
    }

    /// <inheritdoc/>
    public void Fail(Exception failure)
    {
        _registration.Unregister();
        TrySetException(failure);
    }
}
