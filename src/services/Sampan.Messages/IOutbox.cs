namespace Sampan;

/// <summary>
/// Sends messages, starts sagas and signals them, if and only if the transaction of the calling code commits. Get it
/// from dependency injection after <c>AddTransactions</c>.
/// </summary>
/// <remarks>
/// In a database, each call executes a statement on the connection of the transaction, so await it before the next
/// query. A rollback to a savepoint discards the later calls. Outside of a transaction, the methods throw an
/// <see cref="InvalidOperationException"/>.
/// </remarks>
public interface IOutbox
{
    /// <summary>Sends a message. After a crash, it can be sent again, with the same ID.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="value">The value, which is serialized now. It can be null only with options.</param>
    /// <param name="key">Messages with the same key keep the order of their commits. Can be null.</param>
    /// <param name="options">An ID, a tenant, headers, a delay, or raw bytes.</param>
    Task SendAsync<T>(string topic, T value, string? key, MessageOptions? options = null);

    /// <summary>
    /// Cancels the delayed message that has a <see cref="MessageOptions.Name"/>, for the current tenant. If this
    /// returns true and the transaction commits, the message is never sent. It returns false if no such message is
    /// waiting, for example because it has just become due.
    /// </summary>
    Task<bool> CancelAsync(string topic, string name);

    /// <summary>
    /// Starts a saga of this application. If a saga with the ID is undone, the new one replaces it. Any other saga with
    /// the ID stays, and if it has another input, the alarm <c>sagas.NAME.outbox</c> is raised.
    /// </summary>
    Task StartSagaAsync<T>(T input, string id);

    /// <summary>
    /// Lets a saga continue after a step of <c>WaitFor</c>. If the transaction commits before the timeout, the signal
    /// wins, even while the cluster is unavailable. It waits in the outbox until the saga exists. If the saga does not
    /// accept it, the alarm <c>sagas.NAME.outbox</c> is raised.
    /// </summary>
    /// <typeparam name="T">The input of the saga.</typeparam>
    Task SignalSagaAsync<T>(string id, string step);

    /// <summary>The same for a step that waits for a value.</summary>
    /// <typeparam name="T">The input of the saga.</typeparam>
    /// <typeparam name="TValue">The value.</typeparam>
    Task SignalSagaAsync<T, TValue>(string id, string step, TValue value);

    /// <summary>
    /// Sends a signal unless the timeout or another signal has already won in this database, and returns which it is.
    /// The code can then refuse a late payment in the same transaction, and no alarm is raised.
    /// </summary>
    /// <typeparam name="T">The input of the saga.</typeparam>
    Task<SignalOutcome> TrySignalSagaAsync<T>(string id, string step);

    /// <summary>The same for a step that waits for a value.</summary>
    /// <typeparam name="T">The input of the saga.</typeparam>
    /// <typeparam name="TValue">The value.</typeparam>
    Task<SignalOutcome> TrySignalSagaAsync<T, TValue>(string id, string step, TValue value);

    /// <summary>Sends a signal that refuses the step, so the saga is undone.</summary>
    /// <typeparam name="T">The input of the saga.</typeparam>
    Task RefuseSagaAsync<T>(string id, string step, string reason);
}
