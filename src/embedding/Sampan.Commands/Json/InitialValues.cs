using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Sampan.Base;

namespace Sampan.Json;

/// <summary>
/// The values that the classes of a version give the properties that their JSON lacks. Another version loses nothing
/// when it drops a property that has exactly this value. Every other value is data, also 0, false and null.
/// </summary>
/// <remarks>
/// In a snapshot, each fact is a row behind those of the <see cref="EnumTable"/>: its ID (8) and 0 (8). A property has
/// rows with and without the name of its class, because another version may call the class differently.
/// </remarks>
internal sealed class InitialValues
{
    // The hash of no value. Its row says that the property exists.
    private const ulong Declared = 0;
    private const int SampleDepthMax = 4;

    private readonly HashSet<ulong> _rows = [];

    /// <summary>Reads the rows of a snapshot.</summary>
    public InitialValues(ReadOnlySpan<byte> rows)
    {
        for (var reader = ByteReader.OfSpan(rows); reader.HasMore; reader.UInt64())
        {
            _rows.Add(reader.UInt64());
        }
    }

    /// <summary>The result of <see cref="SkipValue"/> for null.</summary>
    public static ulong Null => Hash64.Join((ulong)JsonTokenType.Null, "null"u8);

    /// <summary>Encodes the rows of a state. A class of which no object can be read has none.</summary>
    public static byte[] Encode(JsonTypeInfo state)
    {
        var writer = new ByteWriter();
        foreach (var type in JsonShape.PartsOf(state).Where(info => info.Kind == JsonTypeInfoKind.Object))
        {
            var values = Find(type);
            foreach (var name in values is null ? [] : type.Properties.Select(property => property.Name))
            {
                Write(type, name, Declared);
                if (values?.GetValueOrDefault(name) is { } json)
                {
                    var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(json));
                    reader.Read();
                    Write(type, name, SkipValue(ref reader));
                }
            }
        }

        return writer.Finish();

        void Write(JsonTypeInfo type, string name, ulong value) =>
            writer.UInt64(IdOf(KeyOf(type, name), value), 0, IdOf(name, value), 0);
    }

    /// <summary>
    /// Returns the JSON of the initial values of a class, by the names of their properties. Null if no object of it
    /// can be read.
    /// </summary>
    public static Dictionary<string, string>? Find(JsonTypeInfo type)
    {
        var values = TryRead(type, []);
        if (values is null)
        {
            UserCode.Try(() => values = SampleOf(type, depth: 0) is JsonObject sample ? TryRead(type, sample) : null);
        }

        return values;
    }

    /// <summary>Skips a value, and returns a hash of all its tokens.</summary>
    public static ulong SkipValue(ref Utf8JsonReader reader)
    {
        var depth = reader.CurrentDepth;
        var isNested = reader.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject;
        var hash = Hash64.Join((ulong)reader.TokenType, JsonScan.TextOf(ref reader));
        while (isNested && reader.Read() && reader.CurrentDepth > depth)
        {
            hash = Hash64.Join(hash + (ulong)reader.TokenType, JsonScan.TextOf(ref reader));
        }

        return hash;
    }

    /// <summary>Whether the value of a property is its initial one; null if that was not recorded.</summary>
    /// <param name="owner">The class of the reader that lacks the property.</param>
    /// <param name="name">The stored name of the property.</param>
    /// <param name="value">The result of <see cref="SkipValue"/>.</param>
    public bool? IsInitial(JsonTypeInfo? owner, string name, ulong value)
    {
        if (owner is not null && KeyOf(owner, name) is var key && _rows.Contains(IdOf(key, Declared)))
        {
            return _rows.Contains(IdOf(key, value));
        }

        return _rows.Contains(IdOf(name, Declared)) ? _rows.Contains(IdOf(name, value)) : null;
    }

    /// <summary>Whether the initial value of a property was recorded.</summary>
    public bool IsRecorded(JsonTypeInfo? owner, string name) => IsInitial(owner, name, Null) is not null;

    private static string KeyOf(JsonTypeInfo owner, string name) => $"{owner.Type.Name}\0{name}";

    private static ulong IdOf(string key, ulong value) => Hash64.Join(Hash64.Of(key), value);

    private static Dictionary<string, string>? TryRead(JsonTypeInfo type, JsonObject given)
    {
        Dictionary<string, string>? values = null;
        UserCode.Try(() =>
        {
            var read = JsonSerializer.SerializeToElement(JsonSerializer.Deserialize(given.ToJsonString(), type), type);
            values = read.EnumerateObject().Where(property => !given.ContainsKey(property.Name))
                .ToDictionary(one => one.Name, one => one.Value.GetRawText(), StringComparer.Ordinal);
        });
        return values;
    }

    // A class can require properties, and its constructor can refuse null or 0. Those have no initial value anyway.
    private static JsonNode? SampleOf(JsonTypeInfo type, int depth)
    {
        switch (type.Kind)
        {
            case JsonTypeInfoKind.Object when depth < SampleDepthMax:
                var needed = type.Properties
                    .Where(one => one.IsRequired || one.AssociatedParameter is { HasDefaultValue: false });
                return new JsonObject(needed.Select(one => KeyValuePair.Create(
                    one.Name, SampleOf(JsonShape.InfoOf(one.PropertyType, type), depth + 1))));
            case JsonTypeInfoKind.Enumerable:
                return new JsonArray();
            case JsonTypeInfoKind.Dictionary:
                return new JsonObject();
            case JsonTypeInfoKind.None:
                string[] plain =
                [
                    "1", "\"x\"", "true", "\"11111111-1111-1111-1111-111111111111\"", "\"2000-01-01\"", "\"01:00:00\"",
                ];
                var json = Array.Find(plain, one => UserCode.Try(() => JsonSerializer.Deserialize(one, type)) is null);
                return json is null ? null : JsonNode.Parse(json);
            default:
                return null;
        }
    }
}
