using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
using Sampan.Outbox;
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
        var message = _services.GetRequiredService<MessageWriter>().Write(topic, value, key, options);
        if (_services.GetService<RecordedMessages>() is null)
        {
            // Without a cluster, no relay would ever send the row. In a test, the row stays in its table.
            SampanMessageExtensions.ClusterOf(_services);
        }

        var expect = await _services.GetRequiredService<OutboxStore>()
            .InsertAsync(transaction, [message], state: null, stop).ConfigureAwait(false);
        expect();
    }
}
