using System.Collections.Concurrent;
using Confluent.Kafka;
using Sampan.Base;

namespace Sampan.Messaging;

/// <summary>The handlers of one topic in one consumer group. Each message goes to one of them. Any thread.</summary>
internal sealed class HandlerGroup(QueueClient client, HandlerSettings settings)
{
    // Any client can invent types.
    private const int ReportedMax = 100;

    // The handler of a type without a name, such as JsonElement, gets the messages that no other handler gets.
    private const string Others = "";

    private readonly Dictionary<string, Call> _calls = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Call> _callsOfDerived = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _reported = new(StringComparer.Ordinal);

    /// <summary>Calls a handler once.</summary>
    public delegate Task Call(ConsumeResult<byte[]?, byte[]?> received, int attempt, CancellationToken stop);

    /// <summary>Adds a handler before the first message. Throws if another one would get the same messages.</summary>
    public void Add(Type type, Call call)
    {
        if (!_calls.TryAdd(MessageTypes.IsNamed(type, client.Json) ? MessageTypes.NameOf(type) : Others, call))
        {
            throw new InvalidOperationException(
                $"Two handlers of \"{settings.Topic}\" in the consumer group \"{settings.Group}\" would get the "
                + $"messages for {MessageTypes.NameOf(type)}. To call both, add .Group(\"NAME\") to one of them.");
        }

        foreach (var derived in MessageTypes.DerivedOf(type, client.Json).Where(_ => type.IsInterface))
        {
            _callsOfDerived.TryAdd(MessageTypes.NameOf(derived), call);
        }
    }

    /// <summary>Calls the handler of a message's type, or rejects the message.</summary>
    public Task CallAsync(ConsumeResult<byte[]?, byte[]?> received, int attempt, CancellationToken stop)
    {
        var names = MessageTypes.Read(received.Message);
        var call = names.Append(Others)
            .Select(name => _calls.GetValueOrDefault(name) ?? _callsOfDerived.GetValueOrDefault(name))
            .FirstOrDefault(found => found is not null);
        if (call is not null)
        {
            return call(received, attempt, stop);
        }

        var type = names is [var own, ..] ? PlainText.Name(own) : null;
        if (_calls.Count > 1 || (type is not null && client.Defaults.Has(DefaultCase.OtherMessageType)))
        {
            return Task.FromException(new RejectedMessageException(
                $"The message has {(type is null ? "no type" : $"the type {type}")}, but the handlers read "
                + $"{string.Join(", ", _calls.Keys)}. Add a handler of JsonElement for all other messages."));
        }

        // With the defaults of 0.2, the sender and the only handler can have different names for the same class.
        var only = _calls.Single();
        if (type is not null && !_reported.ContainsKey(type) && _reported.Count < ReportedMax
            && _reported.TryAdd(type, value: true))
        {
            Log.OtherType(client.Logger, type, settings.Topic, only.Key);
        }

        return only.Value(received, attempt, stop);
    }
}
