using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Sending;
using Sampan.SqlTransactions;

namespace Sampan;

/// <summary>
/// Stores messages in a database transaction that other code owns, so that they are sent exactly if it commits.
/// Messages with the same topic and key are sent in the order of their commits. After a crash, a message can be sent
/// again, with the same ID. Transactional code uses <see cref="IOutbox"/> instead. Get it from dependency injection
/// after <c>AddTransactions</c>; any thread can use it.
/// </summary>
public sealed class MessageOutbox
{
    private readonly IServiceProvider _services;

    internal MessageOutbox(IServiceProvider services) => _services = services;

    private MessageWriter Writer => _services.GetRequiredService<MessageWriter>();

    private CurrentOutbox Current => _services.GetRequiredService<CurrentOutbox>();

    private OutboxStore Store => _services.GetService<OutboxStore>()
        ?? throw new InvalidOperationException("MessageOutbox needs AddTransactions for a SQL database.");

    /// <summary>Stores a message. Other transactions that send the same key wait until this one ends.</summary>
    /// <param name="transaction">A transaction in a database of <c>AddTransactions</c>.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="value">The value.</param>
    /// <param name="key">Messages with the same key keep their order. Null if the order does not matter.</param>
    /// <param name="stop">Cancels the statements.</param>
    public Task SendAsync<T>(DbTransaction transaction, string topic, T value, string? key, CancellationToken stop) =>
        SendAsync(transaction, topic, value ?? throw new ArgumentNullException(nameof(value)), key, new(), stop);

    /// <summary>The same for a message with an ID, headers, a delay or raw bytes. Its value can be null.</summary>
    public async Task SendAsync<T>(
        DbTransaction transaction, string topic, T value, string? key, MessageOptions options, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        if (await IsCurrentAsync(transaction).ConfigureAwait(false))
        {
            await Current.SendAsync(topic, value, key, options).ConfigureAwait(false);
            return;
        }

        var message = Writer.Write(topic, value, key, options);
        var storing = message.Name is null
            ? Store.InsertAsync(transaction, [message], state: null, stop)
            : Store.ScheduleAsync(transaction, message, stop);
        var expect = await storing.ConfigureAwait(false);
        expect();
    }

    /// <summary>Like <see cref="IOutbox.CancelAsync"/>, in this transaction.</summary>
    public async Task<bool> CancelAsync(DbTransaction transaction, string topic, string name, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        if (await IsCurrentAsync(transaction).ConfigureAwait(false))
        {
            return await Current.CancelAsync(topic, name).ConfigureAwait(false);
        }

        var named = CurrentOutbox.EntryOfName(Writer, topic, name, isOfCode: false);
        return await Store.CancelAsync(transaction, named, stop).ConfigureAwait(false);
    }

    // A row that was inserted at once would overtake the messages that the current transaction keeps until its commit.
    private static async Task<bool> IsCurrentAsync(DbTransaction transaction) =>
        await CurrentTransaction.FindOpenAsync().ConfigureAwait(false) switch
        {
            null => false,
            SqlAttempt attempt when attempt.Session?.Transaction == transaction => true,
            _ => throw CurrentTransaction.Refuse(
                "MessageOutbox has got a second transaction, which would commit even if the running one rolls back. "
                + "Send with IOutbox."),
        };
}
