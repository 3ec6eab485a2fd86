using System.Runtime.ExceptionServices;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>The messages of one attempt, until they become rows of the outbox. Any thread.</summary>
/// <remarks>
/// A row must be inserted under the lock of its key. So the messages wait here, and the transaction takes all its locks
/// at once, in order, just before the commit. Each message is nevertheless a statement of the transaction:
/// <list type="number">
/// <item>A send increments a <see cref="SendCounter"/>, which a rollback to a savepoint restores.</item>
/// <item>Such a rollback always discards the last messages, so the counter says how many of the first remain.</item>
/// </list>
/// </remarks>
internal sealed class PendingOutbox(IServiceProvider services, SqlDialect dialect, CancellationToken stop)
    : RunningTransaction, IDisposable
{
    // Lets one send use the connection at a time, and guards the messages. It is never disposed, because a task that
    // has outlived the attempt can still wait for it.
    private readonly SemaphoreSlim _gate = new(1);
    private readonly List<OutgoingMessage> _messages = [];
    private SendCounter? _counter;

    /// <summary>The database.</summary>
    public SqlDialect Dialect => dialect;

    /// <summary>The services of the request that has begun the transaction, if there is one.</summary>
    public IServiceProvider? Caller { get; init; }

    /// <summary>The transaction; null until the code may run.</summary>
    public SqlSession? Session { get; private set; }

    /// <summary>
    /// The first failure after which the transaction must not commit, even if the code has caught it.
    /// </summary>
    public Exception? Failure { get; private set; }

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

    /// <inheritdoc/>
    public override Task<bool> TryAddAsync(SagaOrder order) => TryAddAsync(OutgoingMessage.Of(order));

    /// <summary>Like <see cref="TryAddAsync(SagaOrder)"/>, for a message.</summary>
    public async Task<bool> TryAddAsync(OutgoingMessage message)
    {
        await _gate.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            if (IsOpen)
            {
                await AddAsync(message).ConfigureAwait(false);
                return true;
            }
        }
        finally
        {
            _gate.Release();
        }

        await RequireCommitAsync().ConfigureAwait(false);
        return false;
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

    /// <summary>Returns the messages that remain. Throws if the transaction is no longer intact.</summary>
    public async Task<IReadOnlyList<OutgoingMessage>> FinishAsync()
    {
        await CloseAsync().ConfigureAwait(false);
        await SettleAsync().ConfigureAwait(false);
        KeepFirst(await Counter.EndAsync().ConfigureAwait(false));
        RequireDistinctIds();
        return _messages;
    }

    /// <summary>Inserts the rows. Returns what the caller must do after the commit.</summary>
    public async Task<Action> StoreAsync(IReadOnlyList<OutgoingMessage> messages)
    {
        if (messages.Count == 0)
        {
            return () => { };
        }

        if (services.GetService<RecordedMessages>() is { } recorded)
        {
            return () => recorded.Add(messages);
        }

        // Without a cluster, no relay would ever send the rows.
        SampanMessageExtensions.ClusterOf(services);
        return await services.GetRequiredService<OutboxStore>()
            .InsertAsync(Counter.Transaction, messages, Counter.FinalState, stop).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Dispose() => End(hasCommitted: false);

    private async Task AddAsync(OutgoingMessage message)
    {
        if (!dialect.HasOutbox)
        {
            throw new InvalidOperationException(
                $"The transaction cannot send to {message.Topic}, because its dialect has no CreateOutboxSql.");
        }

        var counting = Counter.IncrementAsync();
        if (await Failures.OfAsync(counting).ConfigureAwait(false) is { } failure)
        {
            // These are the exceptions with which drivers report a connection that is in use.
            if (failure.GetType().Name is "NpgsqlOperationInProgressException"
                || (failure is InvalidOperationException { InnerException: null } && Counter.IsIntact))
            {
                failure = new InvalidOperationException(
                    $"The message for {message.Topic} needs the connection of its transaction. Read all rows of a "
                    + $"query before you send, for example with ToListAsync, and await each call. {failure.Message}",
                    failure);
            }

            Fail(failure);
            ExceptionDispatchInfo.Throw(failure);
        }

        KeepFirst(await counting.ConfigureAwait(false) - 1);
        _messages.Add(message);
    }

    private void RequireDistinctIds()
    {
        var chosen = _messages.Where(one => one.OwnId is not null);
        foreach (var same in chosen.GroupBy(one => (one.Topic, one.Id, one.Type)))
        {
            if (same.Any(one => !one.Value.AsSpan().SequenceEqual(same.First().Value)))
            {
                throw OutgoingMessage.RefuseSharedId(same.Key.Topic);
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
