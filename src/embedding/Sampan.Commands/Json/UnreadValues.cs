using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>Finds the values of a type that do not come back from its JSON.</summary>
internal static class UnreadValues
{
    /// <summary>Describes each lost value, and how to keep it.</summary>
    public static IEnumerable<string> Find(JsonTypeInfo type) => Find(type, seen: [type.Type]);

    private static IEnumerable<string> Find(JsonTypeInfo type, HashSet<Type> seen)
    {
        var isObject = type.Kind == JsonTypeInfoKind.Object;
        var isNullable = Nullable.GetUnderlyingType(type.Type) is not null;
        if (isObject && !isNullable && !type.Type.IsAbstract && TypeRules.IsOfNet(type.Type)
            && TypeRules.OfType(type, isRead: true, isFilled: false) is not null && type.Type != typeof(ValueTuple))
        {
            return [$"the value of each {TypeRules.NameOf(type.Type)}. Use another type, or add a JsonConverter."];
        }

        var own = isObject ? FindFields(type)
            : TypeRules.IsCollection(type) && TypeRules.IsStack(type.Type) ? ["the order of each Stack. Use a List."]
            : [];
        return own.Concat(type.Properties
            .Where(member => member is { Get: not null, CustomConverter: null } && IsRead(type, member))
            .Select(member => member.PropertyType)
            .Concat(type.PolymorphismOptions?.DerivedTypes.Select(derived => derived.DerivedType) ?? [])
            .Append(type.ElementType).OfType<Type>().Select(one => Nullable.GetUnderlyingType(one) ?? one)
            .Where(seen.Add)
            .SelectMany(one => type.Options.TryGetTypeInfo(one, out var info) ? Find(info, seen) : []));
    }

    // A computed property has no field, and loses nothing.
    private static IEnumerable<string> FindFields(JsonTypeInfo type)
    {
        var fields = MemberFilling.FieldsOf(type.Type).ToArray();

        // A setter without a field of its name may store its value in any field that has no property.
        var hasOtherSetter = type.Properties.Any(
            member => IsRead(type, member) && !Array.Exists(fields, field => Holds(field, member)));
        return from field in fields
               where !ContractCheck.IsStored(type, field) && !field.FieldType.IsAssignableTo(typeof(Delegate))
               let members = type.Properties.Where(member => Holds(field, member)).ToArray()
               where members.Length > 0
                   ? members.All(member => member.Get is not null && !IsRead(type, member))
                   : !hasOtherSetter
               let name = members is [var first, ..] ? NameOf(first) : NameOf(field)
               select $"the value of {TypeRules.NameOf(type.Type)}.{name}. Use a public property with a public setter "
                   + "or a parameter of a [JsonConstructor], or mark the member with [JsonIgnore].";
    }

    private static bool IsRead(JsonTypeInfo type, JsonPropertyInfo member) =>
        member.Set is not null || member.AssociatedParameter is not null
        || (!member.PropertyType.IsValueType && member.PropertyType != typeof(string)
            && (member.ObjectCreationHandling ?? type.PreferredPropertyObjectCreationHandling
                ?? type.Options.PreferredObjectCreationHandling) == JsonObjectCreationHandling.Populate);

    private static bool Holds(FieldInfo field, JsonPropertyInfo member) =>
        string.Equals(NameOf(field).TrimStart('_'), NameOf(member).TrimStart('_'), StringComparison.OrdinalIgnoreCase);

    // The compiler puts the name of a property or a captured parameter between angle brackets.
    private static string NameOf(FieldInfo field) => field.Name.TrimStart('<').Split('>')[0];

    private static string NameOf(JsonPropertyInfo member) =>
        (member.AttributeProvider as MemberInfo)?.Name ?? member.Name;
}
