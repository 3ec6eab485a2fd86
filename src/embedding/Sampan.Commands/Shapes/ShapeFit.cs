using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sampan.Json;

namespace Sampan.Shapes;

/// <summary>
/// Compares the JSON of one command with what other versions of the application can read. It removes the properties
/// that a version would drop, so that all members apply the same bytes. One thread.
/// </summary>
internal sealed class ShapeFit(StoredType type, ReadOnlyMemory<byte> json)
{
    private readonly JsonNode? _root = JsonNode.Parse(json.Span);
    private CommandShape _other = type.Shape;

    /// <summary>Whether a property has been removed.</summary>
    public bool HasRemoved { get; private set; }

    /// <summary>The path of a removed property with data that this version does not know either.</summary>
    public string? Foreign { get; private set; }

    /// <summary>The JSON without the removed properties.</summary>
    public byte[] Json => Encoding.UTF8.GetBytes(_root?.ToJsonString() ?? "null");

    /// <summary>
    /// Returns the path of a value that a version cannot read as this one does; null if there is none.
    /// </summary>
    public string? FindUnread(CommandShape other)
    {
        _other = other;
        if (type.Shape.Root.Kind is TypeShape.Serialized || other.Root.Kind is TypeShape.Serialized)
        {
            // No version could apply a log that has both JSON and the bytes of a serializer.
            return string.Equals(type.Shape.Root.Kind, other.Root.Kind, StringComparison.Ordinal)
                ? null
                : "the format of another serializer";
        }

        try
        {
            var path = Visit(_root, type.Shape.Root, other.Root, "$") ?? (HasRemoved ? FindLost() : null);
            return path is null ? null : StoredJson.Clean(path);
        }
        catch (ArgumentException)
        {
            // A node reads its properties when it is visited, so the content of a JsonElement can have any.
            return "an object that has a property twice";
        }
    }

    private static bool HasData(JsonNode? value)
    {
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(value?.ToJsonString() ?? "null"));
        return reader.Read() && JsonScan.SkipData(ref reader) != 0;
    }

    private static bool IsInitial(JsonNode? value, string name, TypeShape owner) =>
        owner.Initial?.GetValueOrDefault(name) is { } initial
            && JsonNode.DeepEquals(value, JsonNode.Parse(initial));

    private static string? FindDifference(JsonNode? one, JsonNode? other, string path)
    {
        if (JsonNode.DeepEquals(one, other))
        {
            return null;
        }

        var inner = (one, other) switch
        {
            (JsonObject left, JsonObject right) => left.Select(property =>
                FindDifference(property.Value, right[property.Key], $"{path}.{property.Key}")),
            (JsonArray left, JsonArray right) => left.Zip(right, (a, b) => FindDifference(a, b, $"{path}[*]")),
            _ => [],
        };
        return inner.FirstOrDefault(found => found is not null) ?? path;
    }

    // A removed property loses nothing if this version gives it the same value when it is absent.
    private string? FindLost()
    {
        byte[] whole = [], reduced = [];
        if (UserCode.Try(() => (whole, reduced) = (Reread(json.Span), Reread(Json))) is not null)
        {
            return "a required property";
        }

        return whole.AsSpan().SequenceEqual(reduced)
            ? null
            : FindDifference(JsonNode.Parse(whole), JsonNode.Parse(reduced), "$");

        byte[] Reread(ReadOnlySpan<byte> bytes) =>
            JsonSerializer.SerializeToUtf8Bytes(JsonSerializer.Deserialize(bytes, type.Json), type.Json);
    }

    private string? Visit(JsonNode? node, TypeShape own, TypeShape other, string path) => (node, other.Kind) switch
    {
        (_, TypeShape.Any) => null,
        (null, _) => other.IsValueType ? path : null,
        _ when own.Kind is TypeShape.Any => null,
        (JsonObject value, TypeShape.Class) when own.Kind is TypeShape.Class => VisitClass(value, own, other, path),
        (JsonObject map, TypeShape.Map) when own.Kind is TypeShape.Map => VisitMap(map, own, other, path),
        (JsonArray list, TypeShape.List) => list
            .Select(element => Visit(element, type.Shape[own.Element], _other[other.Element], $"{path}[*]"))
            .FirstOrDefault(found => found is not null),
        (JsonValue plain, _) when PlainValues.Fits(plain.GetValue<JsonElement>(), own, other, isKey: false) => null,
        _ => path,
    };

    private string? VisitMap(JsonObject map, TypeShape own, TypeShape other, string path)
    {
        var (ownKey, otherKey) = (type.Shape[own.Key], _other[other.Key]);
        var hasOpaqueKeys = ownKey.Kind is TypeShape.Any || otherKey.Kind is TypeShape.Any;
        foreach (var (key, value) in map)
        {
            var text = JsonElement.Parse($"\"{JsonEncodedText.Encode(key)}\"");
            if (!hasOpaqueKeys && !PlainValues.Fits(text, ownKey, otherKey, isKey: true))
            {
                return $"a key of {path}";
            }

            if (Visit(value, type.Shape[own.Element], _other[other.Element], $"{path}[*]") is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private string? VisitClass(JsonObject value, TypeShape own, TypeShape other, string path)
    {
        var discriminator = own.Discriminator;
        if (discriminator is not null && $"{value[discriminator]}" is var derived
            && own.Derived?.TryGetValue(derived, out var position) == true)
        {
            if (!string.Equals(discriminator, other.Discriminator, StringComparison.Ordinal)
                || other.Derived?.TryGetValue(derived, out var otherPosition) != true)
            {
                return $"the type \"{derived}\" at {path}";
            }

            own = type.Shape[position];
            other = _other[otherPosition];
        }

        if (other.Required?.FirstOrDefault(name => !value.ContainsKey(name)) is { } absent)
        {
            return $"{path} without {absent}";
        }

        return value.Select(property => property.Key).Except([discriminator], StringComparer.Ordinal).ToArray()
            .Select(name => VisitProperty(value, name ?? string.Empty, own, other, $"{path}.{name}"))
            .FirstOrDefault(found => found is not null);
    }

    private string? VisitProperty(JsonObject value, string name, TypeShape own, TypeShape other, string path)
    {
        var (ownType, otherType) = (TypeOf(name, own, type.Shape), TypeOf(name, other, _other));
        if (ownType is not null && otherType is not null)
        {
            return Visit(value[name], ownType, otherType, path);
        }

        // A caller from outside the process can have a later version than this store.
        if (ownType is null && otherType is not null && !IsInitial(value[name], name, other))
        {
            Foreign = StoredJson.Clean(path);
            return path;
        }

        if (ownType is null && otherType is null && HasData(value[name]))
        {
            Foreign ??= StoredJson.Clean(path);
        }

        HasRemoved |= value.Remove(name);
        return null;

        static TypeShape? TypeOf(string name, TypeShape owner, CommandShape all)
        {
            if (owner.Properties?.TryGetValue(name, out var position) == true)
            {
                return all[position];
            }

            return owner.KeepsUnknown ? all[0] : null;
        }
    }
}
