using System.Data.Common;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Messaging;
using Sampan.Outbox;

namespace Sampan;

/// <summary>
/// Stores messages in a database transaction, so that they are sent exactly if it commits. Messages with the same
/// topic and key are sent in the order of their commits. After a crash, a message can be sent again, with the same ID.
/// Get it from dependency injection after <c>AddOutbox</c>; any thread can use it.
/// </summary>
public sealed class MessageOutbox
{
    private readonly OutboxRelay _relay;

    internal MessageOutbox(OutboxRelay relay, MessageWriter writer, ILogger logger) =>
        (_relay, Writer, Logger) = (relay, writer, logger);

    /// <summary>The logger of the package.</summary>
    internal ILogger Logger { get; }

    /// <summary>The defaults that the application has selected.</summary>
    internal ReleaseDefaults Defaults => _relay.Defaults;

    /// <summary>Creates the messages.</summary>
    internal MessageWriter Writer { get; }

    /// <summary>Stores a message. Other transactions that send the same key wait until this one ends.</summary>
    /// <param name="transaction">A transaction in a database of <c>AddOutbox</c> or <c>AddShardedOutbox</c>.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="value">The value.</param>
    /// <param name="key">Messages with the same key keep their order. Null if the order does not matter.</param>
    /// <param name="stop">Cancels the statements.</param>
    public Task SendAsync<T>(DbTransaction transaction, string topic, T value, string? key, CancellationToken stop) =>
        SendAsync(transaction, topic, value ?? throw new ArgumentNullException(nameof(value)), key, new(), stop);

    /// <summary>The same for a message with an ID, headers, a delay or raw bytes. Its value can be null.</summary>
    public Task SendAsync<T>(
        DbTransaction transaction, string topic, T value, string? key, MessageOptions options, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return StoreAsync(transaction, [Writer.Write(topic, value, key, options)], stop);
    }

    /// <summary>Inserts messages, and tells the relay.</summary>
    internal async Task StoreAsync(
        DbTransaction transaction, IReadOnlyList<OutgoingMessage> messages, CancellationToken stop)
    {
        var expect = await new OutboxStore(_relay).InsertAsync(transaction, messages, state: null, stop)
            .ConfigureAwait(false);
        expect();
    }
}
