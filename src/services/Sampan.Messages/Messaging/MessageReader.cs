using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Sampan.Messaging;

/// <summary>Reads stored messages as one type. Any thread.</summary>
internal sealed class MessageReader<T>(JsonSerializerOptions json, HandlerSettings settings)
{
    /// <summary>Reads a message, or throws an <see cref="UnreadableMessageException"/>.</summary>
    public ReceivedMessage<T> Read(Delivery delivery)
    {
        var stored = delivery.Received.Message;
        return new ReceivedMessage<T>(ReadValue(stored.Value, MessageTypes.Read(stored)))
        {
            Id = MessageHeaders.IdOf(delivery.Received),
            Key = stored.Key is { } key ? Encoding.UTF8.GetString(key) : null,
            Attempt = delivery.Attempt,
            Headers = MessageHeaders.OfSender(stored),
            Call = delivery.Call,
        };
    }

    private T ReadValue(byte[]? value, string[] types) => (value, settings) switch
    {
        (null, { AllowsNull: true }) => default!, // AllowNull has checked that T can be null.
        (null, { IsRaw: true }) => throw new UnreadableMessageException(
            "The message has no value. To receive such messages, add AllowNull() to the handler."),
        (T bytes, { IsRaw: true }) => bytes,
        (_, { IsRaw: true }) => Utf8.IsValid(value) && Encoding.UTF8.GetString(value ?? []) is T text
            ? text
            : throw new UnreadableMessageException("The message is not UTF-8 text."),
        _ => ReadJson(value, types),
    };

    private T ReadJson(ReadOnlySpan<byte> value, string[] types)
    {
        try
        {
            var text = value.StartsWith(Encoding.UTF8.Preamble) ? value[Encoding.UTF8.Preamble.Length..] : value;
            var type = MessageTypes.Select(typeof(T), types, text, json);
            return JsonSerializer.Deserialize(text, type, json) is T read ? read
                : settings.AllowsNull ? ReadValue(value: null, types)
                : throw new JsonException("The value is null.");
        }
        catch (JsonException failure)
        {
#pragma warning disable MA0054 // The failure quotes the message, so it must not reach the log as an inner exception.
            throw new UnreadableMessageException(
                $"The message is not the JSON of {typeof(T).Name}: {PlainText.Line(failure.Message)}");
#pragma warning restore MA0054
        }
    }
}
