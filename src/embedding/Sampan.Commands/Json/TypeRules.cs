using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>
/// Finds types whose values JSON cannot contain, or returns changed. An answer says what is wrong and what to use
/// instead; null means that nothing is.
/// </summary>
internal static class TypeRules
{
    private const string NotRestored = "JSON cannot restore it, so use another type";

    private static readonly Type[] _reversed =
        [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    private static readonly string[] _comparers = ["Comparer", "KeyComparer", "ValueComparer"];

    /// <summary>Whether a member is read from JSON. Computed ones are only written.</summary>
    public static bool IsRead(JsonPropertyInfo property) => property.Set is not null
        || property.AssociatedParameter is not null
        || property.ObjectCreationHandling == JsonObjectCreationHandling.Populate;

    /// <summary>Whether JSON has an array or an object for the elements of a type.</summary>
    public static bool IsCollection(JsonTypeInfo info) =>
        info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary;

    /// <summary>Whether a type of the program derives from a collection of .NET, which has the elements.</summary>
    public static bool ExtendsCollection(Type type)
    {
        var part = type;
        while (part is not null && !IsOfNet(part))
        {
            part = part.BaseType;
        }

        return part != type && typeof(IEnumerable).IsAssignableFrom(part);
    }

    /// <summary>Whether .NET declares a type, so that the program cannot change it.</summary>
    public static bool IsOfNet(Type type) => type.Assembly == typeof(object).Assembly
        || type.Assembly.GetName().Name?.StartsWith("System.", StringComparison.Ordinal) == true;

    /// <summary>Checks a type that is written to JSON, and perhaps read.</summary>
    /// <param name="info">Its JSON form.</param>
    /// <param name="isRead">Whether it is read.</param>
    /// <param name="isFilled">Whether an existing collection is filled, so that JSON does not create one.</param>
    public static string? OfType(JsonTypeInfo info, bool isRead, bool isFilled) => info.Kind switch
    {
        JsonTypeInfoKind.Object => isRead ? OfObject(info) : null,
        JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary =>
            OfKey(info) ?? (!isRead || isFilled || CanRead(info, EmptyOf(info)) ? null : NotRestored),
        // A converter of the program knows its type.
        _ => info.Converter.GetType().Assembly != typeof(JsonSerializer).Assembly || CanRead(info, "0")
            ? null
            : NotRestored,
    };

    /// <summary>
    /// Checks a type in a state. Commands can have such members, because each store reads them from the same JSON.
    /// </summary>
    public static string? OfStateType(Type type) =>
        type == typeof(object) ? "JSON does not contain the types of its values, so use a concrete type or JsonElement"
        : IsStack(type) ? "JSON reverses its order, so use List<T>"
        : null;

    /// <summary>Whether JSON reverses the order of a collection.</summary>
    public static bool IsStack(Type type) => (type.IsGenericType && _reversed.Contains(type.GetGenericTypeDefinition()))
        || (type.BaseType is { } parent && IsStack(parent));

    /// <summary>Checks the first value of a collection in a state that JSON replaces instead of filling it.</summary>
    public static string? OfReplaced(JsonTypeInfo info, IEnumerable first) =>
        !IsCollection(info) || !CanRead(info, EmptyOf(info))
        || JsonSerializer.Deserialize(EmptyOf(info), info) is not IEnumerable other
        || ComparersOf(first).Zip(ComparersOf(other)).All(pair => pair.First?.GetType() == pair.Second?.GetType())
            ? null
            : "JSON replaces its comparer, so use a Dictionary, HashSet or sorted collection, and in a trimmed program "
                + "mark it with [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]";

    private static string? OfObject(JsonTypeInfo info)
    {
        var type = info.Type;
        if (type.IsInterface || type.IsAbstract)
        {
            return info.PolymorphismOptions is null
                ? "it could not be read back from JSON, so use a concrete type, or name the possible types with "
                    + "[JsonDerivedType]"
                : null;
        }

        if (IsOfNet(type))
        {
            // Tuples and vectors can be read; Lazy<T> and StringBuilder cannot.
            var members = info.Properties.Where(property => property.Get is not null).ToArray();
            return members.Length > 0 && (members.All(IsRead) || HasPublicFieldsOnly(type)) ? null : NotRestored;
        }

        // A source generator also passes the initial values of members as parameters.
        var bound = info.Properties.Count(property => property.AssociatedParameter is { IsMemberInitializer: false });
        return info.CreateObject is not null
            || (info.ConstructorAttributeProvider as MethodBase)?.GetParameters().Length == bound
            ? null
            : "JSON cannot use its constructor, so add a public one without parameters, or one whose parameters have "
                + "the names and types of its properties";
    }

    private static string? OfKey(JsonTypeInfo info) =>
        info.KeyType is { } key && (key == typeof(object) || key == typeof(byte[])
            || info.Options.GetTypeInfo(key).Kind != JsonTypeInfoKind.None)
            ? $"JSON has no keys of type {NameOf(key)}, so use text or a number as the key"
            : null;

    /// <summary>The name of a type as programs write it.</summary>
    public static string NameOf(Type type) => !type.IsGenericType
        ? type.Name
        : $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(NameOf))}>";

    private static string EmptyOf(JsonTypeInfo collection) =>
        collection.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]";

    // Returns false if JSON does not support the type. A converter that expects other JSON supports it.
    private static bool CanRead(JsonTypeInfo info, string json)
    {
        try
        {
            _ = JsonSerializer.Deserialize(json, info);
            return true;
        }
        catch (JsonException)
        {
            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2070",
        Justification = "Trimming removes private fields only from types without any use.")]
    private static bool HasPublicFieldsOnly(Type type) =>
        type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .All(field => field.IsPublic);

    /// <summary>The comparers of a collection.</summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "A program that removed the property from one collection removed it from the other.")]
    public static IEnumerable<object?> ComparersOf(IEnumerable collection) =>
        _comparers.Select(name => collection.GetType().GetProperty(name)?.GetValue(collection));
}
