using System.Runtime.ExceptionServices;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>Runs a caller's function on the state, on the thread that applies commands.</summary>
internal sealed class StateReader<TState, TResult>(Func<TState, TResult> read) : IStateReader
    where TState : class, new()
{
    private TResult? _result;
    private ExceptionDispatchInfo? _failure;

    /// <summary>Whether the caller needs <see cref="NextChange"/>.</summary>
    public bool IsWatching { get; init; }

    /// <summary>Whether the result is copied, because an application gets it.</summary>
    public bool Copies { get; init; }

    /// <summary>Completes when the state may have changed since the read.</summary>
    public Task NextChange { get; private set; } = Task.CompletedTask;

    /// <summary>What the function threw; null if it has not.</summary>
    public Exception? Failure => _failure?.SourceException;

    /// <summary>What the function returned. Throws its exception, if there was one.</summary>
    public TResult Result
    {
        get
        {
            _failure?.Throw();
            return _result!; // The function returned it.
        }
    }

    /// <inheritdoc/>
    public void Read(IStateMachine machine, LogId applied)
    {
        var commands = (machine as ITypedMachine<TState>)?.Inner ?? (CommandStateMachine<TState>)machine;
        var state = commands.State;
        NextChange = IsWatching ? commands.NextChange : NextChange;
        try
        {
            _result = read(state);
            if (SharedResult.Describe(_result, commands) is { } mistake)
            {
                throw new InvalidOperationException(mistake);
            }

            _result = Copies ? ResultCopy.Of<TState, TResult>(_result, read) : _result;
        }
        catch (Exception exception)
        {
            _failure = ExceptionDispatchInfo.Capture(exception);
        }
    }
}
