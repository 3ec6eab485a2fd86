using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Logging;

namespace Sampan.Steps;

/// <summary>Finds the values of a type that the serializer writes, but does not read back.</summary>
internal static class UnreadValues
{
    /// <summary>Logs a warning for each value. A program that never uses them works, so this does not throw.</summary>
    public static void Report(ILogger logger, string subject, JsonTypeInfo type)
    {
        foreach (var loss in Find(type, seen: [type.Type]))
        {
            Running.Log.UnreadValue(logger, subject, loss);
        }
    }

    private static IEnumerable<string> Find(JsonTypeInfo type, HashSet<Type> seen)
    {
        if (type.Kind == JsonTypeInfoKind.Object && type.Type == typeof(BigInteger))
        {
            return ["the value of each BigInteger. Use a string, or add a JsonConverter."];
        }

        var members = type.Properties.Where(member => member.Get is not null).ToLookup(member => IsRead(type, member));
        var own = members[false].Select(member => member.AttributeProvider).OfType<PropertyInfo>().Where(IsStored)
            .Select(lost => $"the value of {type.Type.Name}.{lost.Name}. Give the property a public setter or a "
                + "parameter of a [JsonConstructor], or mark it with [JsonIgnore].");
        var inner = members[true].Where(member => member.CustomConverter is null).Select(member => member.PropertyType)
            .Concat(type.PolymorphismOptions?.DerivedTypes.Select(derived => derived.DerivedType) ?? [])
            .Append(type.ElementType).OfType<Type>().Select(one => Nullable.GetUnderlyingType(one) ?? one)
            .Where(seen.Add).SelectMany(one => type.Options.TryGetTypeInfo(one, out var info) ? Find(info, seen) : []);
        var isStack = type is { Kind: JsonTypeInfoKind.Enumerable, Type.IsGenericType: true }
            && type.Type.GetGenericTypeDefinition() == typeof(Stack<>);
        return isStack ? inner.Prepend("the order of each Stack. Use a List.") : own.Concat(inner);
    }

    private static bool IsRead(JsonTypeInfo type, JsonPropertyInfo member) =>
        member.Set is not null || member.AssociatedParameter is not null
        || (!member.PropertyType.IsValueType && member.PropertyType != typeof(string)
            && (member.ObjectCreationHandling ?? type.PreferredPropertyObjectCreationHandling
                ?? type.Options.PreferredObjectCreationHandling) == JsonObjectCreationHandling.Populate);

    // A computed property has no field of its name, and loses nothing.
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Without the field, there is no warning.")]
    private static bool IsStored(PropertyInfo property) => property.SetMethod is not null || Array.Exists(
        property.DeclaringType?.GetFields(BindingFlags.Instance | BindingFlags.NonPublic) ?? [],
        field => !field.IsDefined(typeof(JsonIncludeAttribute))
            && (field.Name.StartsWith($"<{property.Name}>", StringComparison.Ordinal)
                || string.Equals(field.Name.TrimStart('_'), property.Name, StringComparison.OrdinalIgnoreCase)));
}
