using System.Text;
using Sampan.Base;

namespace Sampan.Regions.Protocol;

/// <summary>A message that commits with a write.</summary>
/// <param name="topic">The name of its topic.</param>
/// <param name="key">Its key; null differs from an empty key.</param>
/// <param name="value">Its value; null differs from an empty value.</param>
internal sealed class OutboxMessage(string topic, ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value)
{
    /// <summary>The largest encoded message. It fits into the value of a key, and into a batch of the queue.</summary>
    public const int BytesMax = 1_040_000;

    private const byte HasKey = 1, HasValue = 2;

    /// <summary>The name of its topic.</summary>
    public string Topic => topic;

    /// <summary>Its key.</summary>
    public ReadOnlyMemory<byte>? Key => key;

    /// <summary>Its value.</summary>
    public ReadOnlyMemory<byte>? Value => value;

    /// <summary>Its headers, in their order.</summary>
    public List<KeyValuePair<string, string>> Headers { get; init; } = [];

    /// <summary>Decodes a message, which refers to these bytes; null if they have another format.</summary>
    public static OutboxMessage? TryDecode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var topic = TextOf(reader.Bytes());
        var flags = reader.Byte(HasKey | HasValue);
        var key = Optional(reader.Bytes(), (flags & HasKey) != 0);
        var value = Optional(reader.Bytes(), (flags & HasValue) != 0);
        var texts = reader.List();
        if (!reader.IsComplete || texts.Length % 2 != 0 || bytes.Length > BytesMax
            || !Array.TrueForAll(texts, static text => System.Text.Unicode.Utf8.IsValid(text.Span)))
        {
            return null;
        }

        return new(topic, key, value)
        {
            Headers = [.. texts.Chunk(2).Select(static pair => KeyValuePair.Create(TextOf(pair[0]), TextOf(pair[1])))],
        };
    }

    /// <summary>Encodes the topic, flags (1), the key, the value, and the headers' names and values.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Bytes(Encoding.UTF8.GetBytes(Topic));
        writer.Byte((byte)((Key is null ? 0 : HasKey) | (Value is null ? 0 : HasValue)));
        writer.Bytes(Key.GetValueOrDefault().Span);
        writer.Bytes(Value.GetValueOrDefault().Span);
        writer.Int32(2 * Headers.Count);
        foreach (var (name, text) in Headers)
        {
            writer.Bytes(Encoding.UTF8.GetBytes(name));
            writer.Bytes(Encoding.UTF8.GetBytes(text));
        }

        return writer.ToArray();
    }

    private static string TextOf(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private static ReadOnlyMemory<byte>? Optional(ReadOnlyMemory<byte> bytes, bool isPresent) =>
        isPresent ? bytes : default(ReadOnlyMemory<byte>?);
}
