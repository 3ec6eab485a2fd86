using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>
/// Makes JSON restore members that it would omit or replace: private setters are used, and a collection that the
/// constructor creates is filled, so that it keeps its comparer.
/// </summary>
internal static class MemberFilling
{
    private const string BackingField = ">k__BackingField";

    /// <summary>Uses private setters, and fills collections instead of replacing them.</summary>
    public static void FillAll(JsonTypeInfo info)
    {
        var sample = SampleOf(info);
        foreach (var property in info.Properties)
        {
            if (property.Get is not { } get)
            {
                continue;
            }

            if (property.Set is null && property.AttributeProvider is PropertyInfo member
                && member.GetSetMethod(nonPublic: true) is { } setter)
            {
                property.Set = (owner, value) => setter.Invoke(owner, [value]);
            }

            if (sample is not null && IsHeld(info.Type, property) && IsFillable(property.PropertyType)
                && get(sample) is not (null or IList { IsFixedSize: true } or IDictionary { IsFixedSize: true }))
            {
                property.ObjectCreationHandling = JsonObjectCreationHandling.Populate;
            }
        }
    }

    /// <summary>
    /// Removes the elements that the constructor adds from a collection that is filled: they are in the JSON too,
    /// unless a command has removed them. If the JSON is older than the member, they stay. An instance that the
    /// initializer shares, such as a static collection, is first replaced with an empty one.
    /// </summary>
    public static void ClearFirst(JsonTypeInfo info)
    {
        var sample = SampleOf(info);
        foreach (var property in info.Properties)
        {
            var handling = property.ObjectCreationHandling ?? info.PreferredPropertyObjectCreationHandling;
            if (sample is null || handling != JsonObjectCreationHandling.Populate || property.Get is not { } get
                || !TypeRules.IsRead(property) || get(sample) is not { } first || first is string)
            {
                continue;
            }

            if (SampleOf(info) is { } other && get(other) == first)
            {
                var name = (property.AttributeProvider as MemberInfo)?.Name;
                var holder = FieldsOf(info.Type).Where(field => field.GetValue(sample) == first)
                    .MaxBy(field => string.Equals(PropertyOf(field) ?? field.Name, name, StringComparison.Ordinal));
                var set = property.Set ??= (owner, value) => holder?.SetValue(owner, value);
                BeforeFilling(info, property, get, owner =>
                {
                    // For null, the reader creates the instance, and calls the setter.
                    var own = first is IEnumerable shared ? EmptyLike(shared) : null;
                    if (own is not null)
                    {
                        set(owner, own);
                    }

                    return own;
                });
            }
            else if (property.ObjectCreationHandling is not null && first is IEnumerable elements
                && elements.GetEnumerator().MoveNext())
            {
                BeforeFilling(info, property, get, owner =>
                {
                    var value = get(owner);
                    if (value is IEnumerable filled)
                    {
                        Clear(filled);
                    }

                    return value;
                });
            }
        }
    }

    /// <summary>The fields of a type that are not declared by .NET.</summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2070",
        Justification = "A removed field is not used, so nothing is lost without it.")]
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "A removed field is not used, so nothing is lost without it.")]
    public static IEnumerable<FieldInfo> FieldsOf(Type type)
    {
        const BindingFlags Own =
            BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        for (var part = type; part is not null && !TypeRules.IsOfNet(part); part = part.BaseType)
        {
            foreach (var field in part.GetFields(Own))
            {
                yield return field;
            }
        }
    }

    /// <summary>The name of the property for which the compiler created a field; null for other fields.</summary>
    public static string? PropertyOf(FieldInfo field) => field.Name.EndsWith(BackingField, StringComparison.Ordinal)
        ? field.Name[1..^BackingField.Length]
        : null;

    /// <summary>
    /// Whether a member only returns and replaces a value. A setter with code must be called, and a computed property
    /// is not stored. A property without a setter can also stand for a field that is marked with [JsonIgnore].
    /// </summary>
    public static bool IsHeld(Type type, JsonPropertyInfo property) => property.AttributeProvider switch
    {
        FieldInfo => true,
        PropertyInfo member => FieldsOf(type).Any(field =>
            string.Equals(PropertyOf(field), member.Name, StringComparison.Ordinal)
            || (property.Set is null && field.IsDefined(typeof(JsonIgnoreAttribute))
                && member.PropertyType.IsAssignableFrom(field.FieldType))),
        _ => false,
    };

    /// <summary>Whether a collection can be changed after its creation.</summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2070",
        Justification = "Without the interface, the collection is replaced. If that changes it, the type is refused.")]
    public static bool IsFillable(Type type) =>
        !type.IsArray && !type.IsValueType
        && type.Namespace is not ("System.Collections.Immutable" or "System.Collections.Frozen")
        && (typeof(IList).IsAssignableFrom(type) || typeof(IDictionary).IsAssignableFrom(type)
            || type.GetInterfaces().Append(type).Any(one =>
                one.IsGenericType && one.GetGenericTypeDefinition() == typeof(ICollection<>))
            || IsQueue(type));

    // The reader calls the getter when it finds the member in the JSON.
    private static void BeforeFilling(
        JsonTypeInfo info, JsonPropertyInfo property, Func<object, object?> get, Func<object, object?> prepare)
    {
        var reading = new ConditionalWeakTable<object, object>();
        info.OnDeserializing += owner => reading.Add(owner, owner);
        info.OnDeserialized += owner => reading.Remove(owner);
        property.Get = owner => reading.TryGetValue(owner, out _) ? prepare(owner) : get(owner);
    }

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "Without the constructor, JSON creates the collection, and a lost comparer is reported.")]
    private static object? EmptyLike(IEnumerable collection)
    {
        var comparers = TypeRules.ComparersOf(collection).OfType<object>().ToArray();
        var withComparer = collection.GetType().GetConstructor([.. comparers.Select(comparer => comparer.GetType())]);
        return withComparer?.Invoke(comparers) ?? collection.GetType().GetConstructor(Type.EmptyTypes)?.Invoke([]);
    }

    private static bool IsQueue(Type type) => type.IsGenericType
        && (type.GetGenericTypeDefinition() == typeof(Queue<>)
            || type.GetGenericTypeDefinition() == typeof(System.Collections.Concurrent.ConcurrentQueue<>));

    private static object? SampleOf(JsonTypeInfo info) =>
        info.Kind == JsonTypeInfoKind.Object ? info.CreateObject?.Invoke() : null;

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "Collections of trimmed programs have the method, because their interface needs it.")]
    private static void Clear(IEnumerable collection)
    {
        if (collection is IList list)
        {
            list.Clear();
        }
        else
        {
            collection.GetType().GetMethod(nameof(IList.Clear), Type.EmptyTypes)?.Invoke(collection, []);
        }
    }
}
