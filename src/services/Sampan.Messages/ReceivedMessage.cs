using System.Collections.ObjectModel;
using System.Data.Common;
using Microsoft.AspNetCore.Http;

namespace Sampan;

/// <summary>A message that a handler receives. To test a handler without a cluster, create one yourself.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
/// <param name="value">The value.</param>
public sealed class ReceivedMessage<T>(T value)
{
    /// <summary>The value.</summary>
    public T Value => value;

    /// <summary>The ID, which stays the same when the message is retried or arrives again.</summary>
    public string Id { get; init; } = Guid.NewGuid().ToString();

    /// <summary>The key, read as UTF-8; null if the message has none.</summary>
    public string? Key { get; init; }

    /// <summary>The number of this attempt, starting at 1.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>The headers that the sender has set, read as UTF-8.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// This message as an entry of the inbox. With Entity Framework Core, call
    /// <c>message.Inbox.RunOnceAsync(context, work)</c> from the package Sampan.Sagas.EntityFrameworkCore. If the
    /// work throws a <see cref="SagaRefusedException"/>, the message becomes a dead letter.
    /// </summary>
    public SagaCall Inbox => new(Id, Receiver, isFinal: true)
    {
        Attempts = Attempts,
        Uses = Uses,
        Tenant = Tenant,
        IdOwner = Tenant is { IsUser: false } ? Tenant : null,
        Answered = answer => LastAnswer = answer,
        FindObstacle = ClaimInbox,
    };

    /// <summary>The tenant of the sender. Each tenant has its own IDs, but users share them.</summary>
    internal Tenants.Tenant? Tenant { get; init; }

    /// <summary>The last answer of the inbox; null if it was not called.</summary>
    internal SagaAnswer? LastAnswer { get; private set; }

    /// <summary>Is told when the work of the inbox begins.</summary>
    internal Inbox.InboxAttempts? Attempts { get; set; }

    /// <inheritdoc cref="SagaCall.FindObstacle"/>
    internal Func<string?>? ClaimInbox { get; set; }

    /// <inheritdoc cref="SagaCall.Uses"/>
    internal Inbox.InboxUses? Uses { get; set; }

    /// <summary>The topic and the consumer group. Each consumer group handles the message once.</summary>
    internal string Receiver { get; init; } = "message";

    /// <summary>
    /// Runs the work in a transaction of this connection, unless an earlier delivery of this message has committed it.
    /// The ID is kept in the table <c>sampan_inbox</c>; see <see cref="SagaInbox"/>.
    /// </summary>
    public async Task RunOnceAsync(DbConnection connection, Func<DbTransaction, Task> work) =>
        RequireDone(await Inbox.RunOnceAsync(connection, work).ConfigureAwait(false));

    /// <summary>
    /// Runs the work in a transaction of the key-value store, unless an earlier delivery of this message has committed
    /// it. The work can run several times, but only the writes of one run take effect. The ID is kept for 30 days; see
    /// <see cref="SagaCall.WithInboxKeys"/>.
    /// </summary>
    public async Task RunOnceAsync(KeyValueStore store, Func<KeyTransaction, Task> work) =>
        RequireDone(await Inbox.RunOnceAsync(store, work).ConfigureAwait(false));

    private static void RequireDone(SagaAnswer answer)
    {
        if (answer.Status != StatusCodes.Status200OK)
        {
            throw new RejectedMessageException(answer.Reason);
        }
    }
}
