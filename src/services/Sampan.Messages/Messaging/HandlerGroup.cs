using System.Text.Json;
using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>The handlers of one topic in one consumer group. Any thread.</summary>
internal sealed class HandlerGroup(IServiceProvider services, JsonSerializerOptions json, HandlerSettings settings)
{
    // The handler of a type without a name, such as JsonElement, gets the messages that no other handler gets.
    private const string Others = "";

    private readonly List<Entry> _entries = [];

    /// <summary>
    /// Adds a handler before the first message. Throws if it cannot share the group with another one.
    /// </summary>
    public void Add(IHandlerCall handler)
    {
        var type = handler.Message;
        var name = MessageTypes.IsNamed(type, json) ? MessageTypes.NameOf(type) : Others;
        foreach (var other in _entries)
        {
            if (string.Equals(other.Name, name, StringComparison.Ordinal))
            {
                RequireSameMessages(other.Handler, handler, name);
            }

            var read = other.Handler.Message;
            var isRelated = read.IsAssignableFrom(type) || type.IsAssignableFrom(read);
            var sharesMessages = isRelated && (name is Others) == (other.Name is Others);
            if (sharesMessages && other.Handler.Transaction is not null && handler.Transaction is not null)
            {
                HandlerTransaction.Of([other.Handler, handler]);
            }
        }

        var derived = type.IsInterface ? MessageTypes.DerivedOf(type, json).Select(MessageTypes.NameOf) : [];
        _entries.Add(new Entry(handler, name, [.. derived]));
    }

    /// <summary>Calls the handlers of a message's type. Throws if there are none.</summary>
    public async Task CallAsync(ConsumeResult<byte[]?, byte[]?> received, int attempt, CancellationToken stop)
    {
        var handlers = FindMatching(MessageTypes.Read(received.Message));
        var delivery = new Delivery(services, received, settings.Name, attempt);
        delivery.Call.HandledAs = _entries.First(one => one.Handler == handlers[0]).Name;
        delivery.Call.HasHandlerOf = type => Named(type).Any();
        await delivery.CallAsync(handlers, stop).ConfigureAwait(false);
    }

    private void RequireSameMessages(IHandlerCall first, IHandlerCall second, string name)
    {
        var group = $"\"{settings.Topic}\" in the consumer group \"{settings.Group}\"";
        if (name is not Others && first.Message != second.Message)
        {
            throw new InvalidOperationException(
                $"The handlers of {group} read {first.Message.FullName} and {second.Message.FullName}, whose messages "
                + $"have the same name {name}. Give one class another name with [MessageType(\"NAME\")].");
        }

        if (first.Handler == second.Handler)
        {
            throw new InvalidOperationException(
                $"Two handlers of {group} would get the messages for {MessageTypes.NameOf(second.Message)}. To call "
                + "both, add .Group(\"NAME\") to one of them.");
        }
    }

    private List<IHandlerCall> FindMatching(string[] names)
    {
        // A handler of a class precedes one of an interface that lists the class.
        var matching = names
            .SelectMany(name => Named(name).Concat(
                _entries.Where(one => one.Derived.Contains(name, StringComparer.Ordinal)).Select(one => one.Handler)))
            .Distinct().ToList();
        if (matching.Count > 0)
        {
            return matching;
        }

        var others = Named(Others).ToList();
        return others.Count > 0 ? others : FindForUnknown(names is [var own, ..] ? PlainText.Name(own) : null);
    }

    private List<IHandlerCall> FindForUnknown(string? type)
    {
        var handled = _entries.Select(one => one.Name).Distinct(StringComparer.Ordinal).ToList();
        if (type is not null)
        {
            throw new UnreadableMessageException(
                $"The message has the type {type}, but the handlers read {string.Join(", ", handled)}. Deploy a "
                + "handler for that type, which may do nothing, or one of JsonElement for all other messages. If a "
                + $"handler's class is a copy of that type, mark it with [MessageType(\"{type}\")].");
        }

        if (handled.Count > 1)
        {
            throw new UnreadableMessageException(
                $"The message has no type, but the handlers read {string.Join(", ", handled)}. Add a handler of "
                + "JsonElement for all other messages.");
        }

        return [.. Named(handled[0])];
    }

    private IEnumerable<IHandlerCall> Named(string name) =>
        _entries.Where(one => string.Equals(one.Name, name, StringComparison.Ordinal)).Select(one => one.Handler);

    // Derived has the names of the classes that implement the handler's interface.
    private sealed record Entry(IHandlerCall Handler, string Name, string[] Derived);
}
