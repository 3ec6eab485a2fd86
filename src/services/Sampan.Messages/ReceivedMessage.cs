using System.Collections.ObjectModel;
using Sampan.Inbox;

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
    /// This message as a call for <see cref="Transactions{TDatabase}"/>, in a handler that runs its own transactions.
    /// If one of them refuses the call, the message becomes a dead letter.
    /// </summary>
    public SagaCall Inbox =>
        field ??= new SagaCall(Call ?? InboxCall.OfMessage(Id, "message", tenant: null, type: null));

    /// <summary>What the inbox records; null if a test has created the message.</summary>
    internal InboxCall? Call { get; init; }
}
