namespace Sampan.Ambient;

/// <summary>One attempt of a transaction, as the calls of its code see it. Any thread.</summary>
/// <remarks>It is open while the code runs, closed during the commit, and then ends with an outcome.</remarks>
internal abstract class RunningTransaction
{
    /// <summary>The end of the sentence with which a write is refused.</summary>
    public const string CannotJoin = "cannot join the running transaction, so it would stay after a rollback, and be "
        + "repeated after a conflict. Send a message whose handler does it, or do it before or after the transaction.";

    /// <summary>Why a lock cannot be taken in a transaction.</summary>
    public const string LockProblem = "A lock cannot join the running transaction: it would be released before the "
        + "commit, so it would protect nothing. Take the lock before the transaction, and release it afterward.";

    // Guards the fields below, and keeps the transaction open while a call joins it.
    private readonly Lock _gate = new();
    private Dictionary<object, object>? _states;
    private List<Action>? _checks;
    private List<Func<Task>>? _afterCommit;
    private Action? _afterSavepointRollback;
    private TaskCompletionSource<bool>? _waiters;
    private bool _isClosed;
    private bool? _hasCommitted;

    /// <summary>The open transaction whose code has begun this one, which can then only read.</summary>
    public RunningTransaction? Outer { get; } = FindOpen(CurrentTransaction.Value);

    /// <summary>Whether the code is still running, so that its calls belong to the transaction.</summary>
    public bool IsOpen
    {
        get
        {
            lock (_gate)
            {
                return !_isClosed;
            }
        }
    }

    /// <summary>Calls a function while the transaction stays open. Returns false if it is closed.</summary>
    public bool TryJoin(Action add)
    {
        lock (_gate)
        {
            if (!_isClosed)
            {
                add();
            }

            return !_isClosed;
        }
    }

    /// <summary>Returns what an owner keeps for this transaction. Use it only in <see cref="TryJoin"/>.</summary>
    public T StateOf<T>(object owner)
        where T : class, new()
    {
        lock (_gate)
        {
            _states ??= [];
            if (!_states.TryGetValue(owner, out var state))
            {
                _states[owner] = state = new T();
            }

            return (T)state;
        }
    }

    /// <summary>Adds a function that throws if the code has left something that the commit would lose.</summary>
    public void AddCheck(Action check)
    {
        lock (_gate)
        {
            (_checks ??= []).Add(check);
        }
    }

    /// <summary>Calls the functions of <see cref="AddCheck"/>, after the code has returned.</summary>
    public void RunChecks()
    {
        Action[] checks;
        lock (_gate)
        {
            checks = _checks?.ToArray() ?? [];
        }

        Array.ForEach(checks, check => check());
    }

    /// <summary>Adds work that follows the commit. It must not throw, because the caller would retry.</summary>
    public void AfterCommit(Func<Task> work)
    {
        lock (_gate)
        {
            (_afterCommit ??= []).Add(work);
        }
    }

    /// <summary>Adds a call that follows the commit. It must not throw.</summary>
    public void AfterCommit(Action call) => AfterCommit(() =>
    {
        call();
        return Task.CompletedTask;
    });

    /// <summary>Adds a call that follows each rollback to a savepoint. It runs as in <see cref="TryJoin"/>.</summary>
    public void AfterSavepointRollback(Action call) => TryJoin(() => _afterSavepointRollback += call);

    /// <summary>Notes that the code has rolled back to a savepoint.</summary>
    public void NoteSavepointRollback() => TryJoin(() => _afterSavepointRollback?.Invoke());

    /// <summary>Notes that the code has ended.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
        }
    }

    /// <summary>Runs what follows a commit, and notes the outcome. The caller is outside of this transaction.</summary>
    public async ValueTask EndAsync(bool hasCommitted)
    {
        Close();
        try
        {
            if (hasCommitted && _afterCommit is { } following)
            {
                foreach (var work in following)
                {
                    await work().ConfigureAwait(false);
                }
            }
        }
        finally
        {
            lock (_gate)
            {
                // A timer or a loop that the code has started keeps this object alive.
                _states = null;
                _checks = null;
                _afterCommit = null;
                _afterSavepointRollback = null;
                _hasCommitted = hasCommitted;
                _waiters?.SetResult(hasCommitted);
            }
        }
    }

    /// <summary>Waits for the outcome, and throws unless the transaction has committed.</summary>
    public async Task RequireCommitAsync()
    {
        if (!await OutcomeAsync().ConfigureAwait(false))
        {
            throw CurrentTransaction.Refuse(
                "This task began inside a transaction that has not committed, so it must have no effect. Await the "
                + "task in the transaction, or start it outside.");
        }
    }

    private static RunningTransaction? FindOpen(RunningTransaction? transaction) =>
        transaction is { IsOpen: false } ? FindOpen(transaction.Outer) : transaction;

    private Task<bool> OutcomeAsync()
    {
        lock (_gate)
        {
            if (_hasCommitted is { } outcome)
            {
                return Task.FromResult(outcome);
            }

            _waiters ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _waiters.Task;
        }
    }
}
