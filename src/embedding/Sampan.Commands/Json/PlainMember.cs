using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Json;

/// <summary>A property whose value is one token of JSON, with the serializer's own name and converter.</summary>
internal sealed class PlainMember
{
    private readonly byte[] _start;

    /// <summary>A property, which may be the first one of its object.</summary>
    public PlainMember(string name, JsonConverter converter, bool isFirst)
    {
        Name = JsonEncodedText.Encode(name);
        Converter = converter;
        _start = [.. isFirst ? "\""u8 : ",\""u8, .. Name.EncodedUtf8Bytes, .. "\":"u8];
    }

    /// <summary>Its name in JSON.</summary>
    public JsonEncodedText Name { get; }

    /// <summary>Writes and reads its value.</summary>
    public JsonConverter Converter { get; }

    /// <summary>The bytes between its value and the previous value or the opening brace.</summary>
    public ReadOnlySpan<byte> Start => _start;
}
