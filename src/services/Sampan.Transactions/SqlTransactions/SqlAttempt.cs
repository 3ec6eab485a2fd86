using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Ambient;
using Sampan.Outbox;
using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>
/// One attempt in a database. It keeps its messages until they become rows of the outbox. Any thread.
/// </summary>
/// <remarks>
/// A row must be inserted under the lock of its key. So the messages wait here, and the transaction takes all its locks
/// at once, in order, just before the commit. Each message is nevertheless a statement of the transaction:
/// <list type="number">
/// <item>A send increments a <see cref="SendCounter"/>, which a rollback to a savepoint restores.</item>
/// <item>Such a rollback always discards the last messages, so the counter says how many of the first remain.</item>
/// </list>
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "See the comment of the semaphore.")]
internal sealed class SqlAttempt(IServiceProvider services, SqlDialect dialect, CancellationToken stop)
    : RunningTransaction
{
    // Lets one send use the connection at a time, and guards the messages. It is never disposed, because a task that
    // has outlived the attempt can still wait for it.
    private readonly SemaphoreSlim _gate = new(1);
    private readonly List<OutboxEntry> _messages = [];
    private SendCounter? _counter;

    /// <summary>The database.</summary>
    public SqlDialect Dialect => dialect;

    /// <summary>The transaction; null until the code may run.</summary>
    public SqlSession? Session { get; private set; }

    /// <summary>
    /// The first failure after which the transaction must not commit, even if the code has caught it.
    /// </summary>
    public Exception? Failure { get; private set; }

    private RecordedEntries? Recorded => services.GetService<RecordedEntries>();

    private OutboxStore Store => services.GetRequiredService<OutboxStore>();

    private SendCounter Counter => _counter ?? throw new InvalidOperationException("The transaction has not begun.");

    /// <summary>Prepares the transaction for messages.</summary>
    public async Task OpenAsync(SqlSession session)
    {
        Session = session;
        _counter = new SendCounter(session.Transaction, dialect, stop);
        await _counter.BeginAsync().ConfigureAwait(false);
    }

    /// <summary>Notes a failure after which the transaction must not commit.</summary>
    public void Fail(Exception failure) => Failure ??= failure;

    /// <summary>Adds a row of the outbox. Returns false if the attempt is closed.</summary>
    public ValueTask<bool> TryAddAsync(OutboxEntry entry) =>
        TryRunAsync(entry.Topic, () => entry.Name is null ? AddAsync(entry) : ScheduleAsync(entry));

    /// <summary>
    /// Runs a function that can call <see cref="ChangeRowAsync"/>, and adds the row of the outbox that it returns, if
    /// any. Returns false if the attempt is closed.
    /// </summary>
    public ValueTask<bool> TryAddAsync(string topic, Func<Task<OutboxEntry?>> prepare) => TryRunAsync(topic, async () =>
    {
        if (await prepare().ConfigureAwait(false) is { } entry)
        {
            await AddAsync(entry).ConfigureAwait(false);
        }
    });

    /// <summary>Inserts a row of the inbox or changes its state, and returns the new state.</summary>
    public async Task<string> ChangeRowAsync(InboxRow row, Func<string?, string> change)
    {
        try
        {
            return await new InboxTable(dialect).TryChangeAsync(Counter.Transaction, row, change).ConfigureAwait(false)
                ?? throw new InboxChangedException(missingTable: null);
        }
        catch (DbException failure) when (dialect.IsTableMissing(failure))
        {
            throw new InboxChangedException(failure);
        }
    }

    /// <summary>Deletes a named message. Returns whether it was waiting; null if the attempt is closed.</summary>
    public async Task<bool?> TryCancelAsync(OutboxEntry named)
    {
        var wasWaiting = false;
        return await TryRunAsync(named.Topic, CancelAsync).ConfigureAwait(false) ? wasWaiting : null;

        async Task CancelAsync()
        {
            wasWaiting = await Store.CancelAsync(Counter.Transaction, named, stop).ConfigureAwait(false);
            if (Recorded is { } recorded)
            {
                AfterCommit(() => recorded.Remove(named));
            }
        }
    }

    /// <summary>Waits for the sends that the code has not awaited. Throws if the transaction must not commit.</summary>
    public async Task SettleAsync()
    {
        await _gate.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        _gate.Release();
        if (Failure is not null)
        {
            ExceptionDispatchInfo.Throw(Failure);
        }
    }

    /// <summary>Waits for the sends that have begun, and accepts no further one.</summary>
    public async Task CloseAsync()
    {
        await _gate.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        Close();
        _gate.Release();
    }

    /// <summary>Inserts the rows of the messages that remain. Throws if the transaction is no longer intact.</summary>
    public async Task FinishAsync()
    {
        await CloseAsync().ConfigureAwait(false);
        await SettleAsync().ConfigureAwait(false);
        if (_messages.Count > 0 && Recorded is null && await TryStoreAllAsync().ConfigureAwait(false))
        {
            return;
        }

        KeepFirst(await Counter.EndAsync().ConfigureAwait(false));
        RequireDistinctIds();
        if (_messages.Count == 0)
        {
            return;
        }

        if (Recorded is { } recorded)
        {
            AfterCommit(() => recorded.Add(_messages));
            return;
        }

        AfterCommit(await Store.InsertAsync(Counter.Transaction, _messages, Counter.FinalState, stop)
            .ConfigureAwait(false));
    }

    // Usually all messages remain. PostgreSQL can check that in the statement that inserts them.
    private async Task<bool> TryStoreAllAsync()
    {
        if (Counter.ConditionFor(_messages.Count) is not { } allRemain)
        {
            return false;
        }

        var inserting = Store.TryInsertIfAsync(Counter.Transaction, _messages, allRemain, stop);
        if (await SendCounter.ExplainAsync(inserting).ConfigureAwait(false) is not { } committed)
        {
            return false;
        }

        RequireDistinctIds();
        AfterCommit(committed);
        return true;
    }

    private async ValueTask<bool> TryRunAsync(string topic, Func<Task> statements)
    {
        await _gate.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            if (!IsOpen)
            {
                return false;
            }

            if (!dialect.HasOutbox)
            {
                throw new InvalidOperationException(
                    $"The transaction cannot send to {topic}, because its dialect has no CreateOutboxSql.");
            }

            if (await Failures.OfAsync(statements()).ConfigureAwait(false) is { } failure)
            {
                failure = Explain(failure, topic);
                Fail(failure);
                ExceptionDispatchInfo.Throw(failure);
            }

            return true;
        }
        finally
        {
            _gate.Release();
        }
    }

    // These are the exceptions with which drivers report a connection that is in use.
    private static Exception Explain(Exception failure, string topic)
    {
        var isOfDriver = !string.Equals(failure.Source, "Sampan.Transactions", StringComparison.Ordinal);
        if (failure.GetType().Name is "NpgsqlOperationInProgressException"
            || (failure is InvalidOperationException { InnerException: null } && isOfDriver))
        {
            return new InvalidOperationException(
                $"The message for {topic} needs the connection of its transaction. Read all rows of a query before "
                + $"you send, for example with ToListAsync, and await each call. {failure.Message}",
                failure);
        }

        return failure;
    }

    private async Task AddAsync(OutboxEntry entry)
    {
        KeepFirst(await Counter.IncrementAsync().ConfigureAwait(false) - 1);
        _messages.Add(entry);
    }

    private async Task ScheduleAsync(OutboxEntry named)
    {
        AfterCommit(await Store.ScheduleAsync(Counter.Transaction, named, stop).ConfigureAwait(false));
        if (Recorded is { } recorded)
        {
            AfterCommit(() => recorded.Replace(named));
        }
    }

    private void RequireDistinctIds()
    {
        var chosen = _messages.Where(one => one.OwnId is not null);
        foreach (var same in chosen.GroupBy(one => (one.Topic, one.Id, one.Type)))
        {
            if (same.Any(one => !one.Value.AsSpan().SequenceEqual(same.First().Value)))
            {
                throw OutboxEntry.RefuseSharedId(same.Key.Topic);
            }
        }
    }

    private void KeepFirst(int count)
    {
        if (count > _messages.Count)
        {
            throw new InvalidOperationException(
                $"The transaction has counted {count} messages, but the code has sent {_messages.Count}.");
        }

        _messages.RemoveRange(count, _messages.Count - count);
    }
}
