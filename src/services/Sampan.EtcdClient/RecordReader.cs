using System.Collections;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Sampan.Connections;

namespace Sampan;

/// <summary>
/// Reads the records below the root. Any client can write any bytes there, so a wrong record must harm only itself: it
/// is skipped, and the connection that read the key warns once. A warning never quotes the value, which can be secret.
/// </summary>
internal static class RecordReader
{
    /// <summary>The problem of a key whose name is not valid UTF-8.</summary>
    public const string NameNotText = "its name is not UTF-8 text";

    private const string NotText = "its value is not UTF-8 text";
    private const string NotJson = "its value is not JSON";
    private const string NotRecord = "its value is not the expected record, or lacks a required member";

    /// <summary>
    /// Returns the record of a key, or null if the key is null or wrong. No member of the record is null unless its
    /// type allows it, no element is null, and each enum has a defined value.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="type">The type of the record.</param>
    /// <param name="check">Returns what else is wrong, such as "it has no address", or null.</param>
    public static T? Read<T>(EtcdKeyValue? key, JsonTypeInfo<T> type, Func<T, string?>? check = null)
        where T : class
    {
        if (key is null || !HasTextName(key))
        {
            return null;
        }

        var (record, problem) = Parse(key.Value.Span, type, check);
        return problem is null ? record : Skip<T>(key, problem);
    }

    /// <summary>
    /// Returns the record of a key, or null if the key is wrong, for a record that is read from a
    /// <see cref="JsonDocument"/> and not by the serializer.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="create">Reads the value. Throws what <see cref="JsonElement"/> and parsers of text throw.</param>
    public static T? ReadDocument<T>(EtcdKeyValue key, Func<T?> create)
        where T : class
    {
        if (!HasTextName(key))
        {
            return null;
        }

        if (!Utf8.IsValid(key.Value.Span))
        {
            return Skip<T>(key, NotText);
        }

        try
        {
            return create() ?? Skip<T>(key, "its name has an unknown form");
        }
        catch (JsonException)
        {
            return Skip<T>(key, NotJson);
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException or OverflowException
            or InvalidOperationException or KeyNotFoundException)
        {
            return Skip<T>(key, NotRecord);
        }
    }

    /// <summary>Like <see cref="Read{T}"/>, for a record without which the caller cannot continue.</summary>
    /// <exception cref="EtcdException">The value is wrong.</exception>
    public static T Require<T>(EtcdKeyValue key, JsonTypeInfo<T> type, Func<T, string?>? check = null)
        where T : class
    {
        var (record, problem) = Parse(key.Value.Span, type, check);
        return record ?? throw new EtcdException(
            $"The key {PlainText.Name(key.Key)} has a wrong value: {PlainText.Name(problem)}.");
    }

    /// <summary>Returns either the record in a value or what is wrong with the value. Does not warn.</summary>
    public static (T? Record, string? Problem) Parse<T>(
        ReadOnlySpan<byte> value, JsonTypeInfo<T> type, Func<T, string?>? check = null)
        where T : class
    {
        if (!Utf8.IsValid(value))
        {
            return (null, NotText);
        }

        T? record;
        try
        {
            record = JsonSerializer.Deserialize(value, type);
        }
        catch (JsonException exception)
        {
            return (null, exception switch
            {
                { InnerException: JsonException } => NotJson,
                { Path: ['$', _, ..] path } => WrongMember(path[1..]),
                _ => NotRecord,
            });
        }

        var problem = record is null ? NotRecord
            : FindWrong(record, type.Type, type.Options, owner: null) is { } member ? WrongMember(member)
            : check?.Invoke(record);
        return (problem is null ? record : null, problem);
    }

    /// <summary>Returns whether the name of a key is valid UTF-8, and warns if it is not.</summary>
    public static bool HasTextName(EtcdKeyValue key)
    {
        var isText = KeyNames.IsText(key.Key);
        if (!isText)
        {
            Skip(key, NameNotText);
        }

        return isText;
    }

    /// <summary>Warns once that the caller ignores a key, for a reason such as "its name has no instance".</summary>
    public static void Skip(EtcdKeyValue key, string problem) => key.Warnings?.Add(key.Key, problem);

    private static T? Skip<T>(EtcdKeyValue key, string problem)
        where T : class
    {
        Skip(key, problem);
        return null;
    }

    private static string WrongMember(string path) => $"its member {path.TrimStart('.')} is missing or wrong";

    // Returns the path of the first wrong part of a value, or null. The serializer cannot check this: it accepts null
    // as an element and for an absent property, whatever the nullable annotation says.
    private static string? FindWrong<T>(
        T value, Type declared, JsonSerializerOptions options, JsonPropertyInfo? owner)
        where T : class
    {
        switch (value)
        {
            case string:
                return null;
            case Enum:
                return Enum.IsDefined(value.GetType(), value) ? null : string.Empty;
            case JsonElement element:
                return IsReadable(element) ? null : string.Empty;
        }

        if (!options.TryGetTypeInfo(Nullable.GetUnderlyingType(declared) ?? declared, out var type))
        {
            return null;
        }

        if (type is { ElementType: { } elementType } && value is IEnumerable all)
        {
            foreach (var element in (all as IDictionary)?.Values ?? all)
            {
                var wrong = element is not null ? FindWrong(element, elementType, options, owner)
                    : owner?.AttributeProvider?.IsDefined(typeof(MayContainNullAttribute), false) == true
                        ? null
                        : string.Empty;
                if (wrong is not null)
                {
                    return $"[]{wrong}";
                }
            }
        }

        foreach (var property in type.Properties)
        {
            // A computed property is not part of the stored value.
            if (property.Get is { } get && (property.Set is not null || property.AssociatedParameter is not null))
            {
                var wrong = get(value) is { } member ? FindWrong(member, property.PropertyType, options, property)
                    : property.IsGetNullable ? null
                    : string.Empty;
                if (wrong is not null)
                {
                    return $".{property.Name}{wrong}";
                }
            }
        }

        return null;
    }

    // JSON allows the escape of half a surrogate pair, but each later use of such a string throws.
    private static bool IsReadable(JsonElement element)
    {
        if (element.ValueKind == JsonValueKind.Undefined)
        {
            return false;
        }

        var json = JsonMarshal.GetRawUtf8Value(element);
        if (json.IndexOf(@"\ud"u8) < 0 && json.IndexOf(@"\uD"u8) < 0)
        {
            return true;
        }

        try
        {
            using var writer = new Utf8JsonWriter(Stream.Null);
            element.WriteTo(writer);
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }
}
