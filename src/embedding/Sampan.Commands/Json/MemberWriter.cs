using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Json;

/// <summary>Writes the properties of a command in their order. Only generated code calls it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public ref struct MemberWriter
{
    private readonly Utf8JsonWriter _json;
    private readonly PlainMember[] _members;
    private readonly JsonSerializerOptions _options;
    private int _next;

    internal MemberWriter(Utf8JsonWriter json, PlainMember[] members, JsonSerializerOptions options)
    {
        _json = json;
        _members = members;
        _options = options;
    }

    /// <summary>Writes the next property.</summary>
    public void Write<TValue>(TValue value)
    {
        var member = _members[_next++];
        _json.WritePropertyName(member.Name);
        ((JsonConverter<TValue>)member.Converter).Write(_json, value, _options);
    }
}
