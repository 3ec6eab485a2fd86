using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Json;

/// <summary>
/// Reads the properties of a command as <see cref="MemberWriter"/> has written them: in their order, and without
/// spaces. Only generated code calls it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public ref struct MemberReader
{
    private readonly PlainMember[] _members;
    private readonly JsonSerializerOptions _options;
    private int _next;

    // It is empty after anything unexpected.
    private ReadOnlySpan<byte> _rest;

    internal MemberReader(ReadOnlySpan<byte> json, PlainMember[] members, JsonSerializerOptions options)
    {
        _members = members;
        _options = options;
        _rest = json is [(byte)'{', .. var rest] ? rest : default;
    }

    /// <summary>Whether the JSON had exactly the properties that were read.</summary>
    public readonly bool IsComplete => _rest is [(byte)'}'];

    /// <summary>Reads the next property. The value is valid only if <see cref="IsComplete"/> in the end.</summary>
    public TValue? Read<TValue>()
    {
        var member = _members[_next++];
        if (!_rest.StartsWith(member.Start))
        {
            _rest = default;
            return default;
        }

        _rest = _rest[member.Start.Length..];
        var length = PlainTokens.Read(_rest, out TValue? value);
        _rest = _rest[length..];
        return length > 0 ? value : Convert((JsonConverter<TValue>)member.Converter);
    }

    private TValue? Convert<TValue>(JsonConverter<TValue> converter)
    {
        var reader = new Utf8JsonReader(_rest[..LengthOfToken(_rest)]);
        if (!reader.Read())
        {
            _rest = default;
            return default;
        }

        _rest = _rest[(int)reader.BytesConsumed..];
        return converter.Read(ref reader, typeof(TValue), _options);
    }

    // The reader finds the end of a string itself, but refuses a number that a comma or brace follows.
    private static int LengthOfToken(ReadOnlySpan<byte> json) =>
        json is [(byte)'"', ..] ? json.Length : Math.Max(json.IndexOfAny(",}"u8), 0);
}
