using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>Examines JSON that another replica or another version of the application has written.</summary>
internal static class StoredJson
{
    private const int TextMax = 300;

    private static readonly Type[] _sets =
        [typeof(HashSet<>), typeof(ISet<>), typeof(ImmutableHashSet<>), typeof(IImmutableSet<>)];

    /// <summary>
    /// Returns the first path at which two states differ; null if there is none. The order of dictionaries and sets
    /// does not count. Neither does a property that only one version of the application has.
    /// </summary>
    public static string? FindDifference(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other, JsonTypeInfo type)
    {
        if (one.Span.SequenceEqual(other.Span))
        {
            return null;
        }

        using var first = Parse(one);
        using var second = Parse(other);
        return Compare(first.RootElement, second.RootElement, type) is { } path ? Clean($"${path}") : null;
    }

    /// <summary>
    /// Finds a stored property that its class does not have. If that class also has a property that is not stored
    /// (<c>Added</c>), the property was probably renamed; such a pair is returned first.
    /// </summary>
    public static (string Name, string? Added)? FindUnknown(ReadOnlyMemory<byte> json, JsonTypeInfo type)
    {
        using var document = Parse(json);
        (string Name, string? Added)? found = null;
        Visit(document.RootElement, type, ref found);
        return found;
    }

    /// <summary>Prepares text that contains keys of the application for a log message.</summary>
    public static string Clean(string text) =>
        string.Concat(text.Take(TextMax).Select(letter => char.IsControl(letter) || char.IsSurrogate(letter)
            ? '?'
            : letter));

    private static JsonDocument Parse(ReadOnlyMemory<byte> json) =>
        JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = JsonContract.DepthMax });

    private static string? Compare(JsonElement one, JsonElement other, JsonTypeInfo type)
    {
        if (one.ValueKind != other.ValueKind)
        {
            return string.Empty;
        }

        if (JsonMarshal.GetRawUtf8Value(one).SequenceEqual(JsonMarshal.GetRawUtf8Value(other)))
        {
            return null;
        }

        if (type.Kind == JsonTypeInfoKind.Object && one.ValueKind == JsonValueKind.Object)
        {
            return CompareProperties(one, other, type);
        }

        if (type.ElementType is not { } element || one.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
        {
            return string.Empty;
        }

        var (first, second) = (ElementsOf(one, type), ElementsOf(other, type));
        return first.Keys.Union(second.Keys, StringComparer.Ordinal)
            .Select(key => Compare(first.GetValueOrDefault(key), second.GetValueOrDefault(key), InfoOf(element, type))
                is { } path ? $"[{key}]{path}" : null)
            .FirstOrDefault(path => path is not null);
    }

    private static string? CompareProperties(JsonElement one, JsonElement other, JsonTypeInfo type)
    {
        var (first, second) = (DerivedOf(one, type), DerivedOf(other, type));
        if (first is not null && second is not null && first != second)
        {
            return string.Empty;
        }

        foreach (var property in (first ?? type).Properties.Where(property => property.Get is not null))
        {
            var hasLeft = one.TryGetProperty(property.Name, out var left);
            var hasRight = other.TryGetProperty(property.Name, out var right);
            if (hasLeft && hasRight && Compare(left, right, InfoOf(property.PropertyType, type)) is { } path)
            {
                return $".{property.Name}{path}";
            }
        }

        return null;
    }

    private static Dictionary<string, JsonElement> ElementsOf(JsonElement collection, JsonTypeInfo type)
    {
        if (collection.ValueKind == JsonValueKind.Object)
        {
            return collection.EnumerateObject().DistinctBy(entry => entry.Name, StringComparer.Ordinal)
                .ToDictionary(entry => entry.Name, entry => entry.Value, StringComparer.Ordinal);
        }

        IEnumerable<JsonElement> items = collection.EnumerateArray();
        var isSet = type.Type.IsGenericType && _sets.Contains(type.Type.GetGenericTypeDefinition());
        return (isSet ? items.OrderBy(item => item.GetRawText(), StringComparer.Ordinal) : items).Index()
            .ToDictionary(one => $"{one.Index}", one => one.Item, StringComparer.Ordinal);
    }

    private static void Visit(JsonElement value, JsonTypeInfo type, ref (string Name, string? Added)? found)
    {
        if (type.Kind == JsonTypeInfoKind.Object && value.ValueKind == JsonValueKind.Object)
        {
            VisitProperties(value, type, ref found);
        }
        else if (type.ElementType is { } element && InfoOf(element, type) is { Kind: not JsonTypeInfoKind.None } inner)
        {
            var items = value.ValueKind == JsonValueKind.Array ? value.EnumerateArray()
                : value.ValueKind == JsonValueKind.Object ? value.EnumerateObject().Select(entry => entry.Value)
                : [];
            foreach (var item in items)
            {
                Visit(item, inner, ref found);
            }
        }
    }

    private static void VisitProperties(
        JsonElement value, JsonTypeInfo declared, ref (string Name, string? Added)? found)
    {
        var type = DerivedOf(value, declared) ?? declared;
        foreach (var stored in value.EnumerateObject())
        {
            var known = type.Properties.FirstOrDefault(property => stored.NameEquals(property.Name));
            if (known is { Get: not null, CustomConverter: null })
            {
                Visit(stored.Value, InfoOf(known.PropertyType, type), ref found);
            }
            else if (known is null && found?.Added is null
                && !stored.NameEquals(declared.PolymorphismOptions?.TypeDiscriminatorPropertyName)
                && !type.Properties.Any(property => property.IsExtensionData))
            {
                var added = type.Properties.FirstOrDefault(property =>
                    property is { Get: not null, ShouldSerialize: null }
                    && !value.TryGetProperty(property.Name, out _));
                found = (Clean($"{TypeRules.NameOf(type.Type)}.{stored.Name}"), added?.Name);
            }
        }
    }

    private static JsonTypeInfo? DerivedOf(JsonElement value, JsonTypeInfo type) =>
        type.PolymorphismOptions is { } options
        && value.TryGetProperty(options.TypeDiscriminatorPropertyName, out var name)
            ? options.DerivedTypes
                .Where(one => string.Equals($"{one.TypeDiscriminator}", $"{name}", StringComparison.Ordinal))
                .Select(one => InfoOf(one.DerivedType, type)).FirstOrDefault()
            : null;

    private static JsonTypeInfo InfoOf(Type type, JsonTypeInfo owner) =>
        owner.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
}
