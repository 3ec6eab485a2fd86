using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>Describes the JSON form of a type together with all types that it contains.</summary>
internal static class JsonShape
{
    /// <summary>Returns the form of a type that another one contains.</summary>
    public static JsonTypeInfo InfoOf(Type type, JsonTypeInfo owner) =>
        owner.Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);

    /// <summary>Returns a type and all types that it contains, each once.</summary>
    public static IEnumerable<JsonTypeInfo> PartsOf(JsonTypeInfo root)
    {
        var (known, open) = (new HashSet<Type> { root.Type }, new Queue<JsonTypeInfo>([root]));
        while (open.TryDequeue(out var info))
        {
            yield return info;
            var parts = info.Properties.Where(property => property is { Get: not null, CustomConverter: null })
                .Select(property => property.PropertyType)
                .Concat(info.PolymorphismOptions?.DerivedTypes.Select(one => one.DerivedType) ?? [])
                .Append(info.ElementType).OfType<Type>();
            foreach (var part in parts.Where(known.Add))
            {
                open.Enqueue(InfoOf(part, root));
            }
        }
    }

    /// <summary>
    /// Returns a hash that changes when equal values get other bytes; 0 if their bytes can differ between processes.
    /// </summary>
    public static ulong HashOf(JsonTypeInfo root) =>
        PartsOf(root).Any(info => info.Type == typeof(object) || info.Type.IsInterface || IsInHashOrder(info.Type))
            ? 0
            : HashOfNames(root);

    /// <summary>Returns a hash of the names of all properties, members of enums and plain types in a type.</summary>
    public static ulong HashOfNames(JsonTypeInfo root) =>
        Hash64.Of(string.Join(' ', PartsOf(root).SelectMany(NamesOf)));

    /// <summary>Whether the order of a collection depends on hash codes.</summary>
    public static bool IsInHashOrder(Type type) =>
        type.Name is "ConcurrentDictionary`2" or "ImmutableDictionary`2" or "ImmutableHashSet`1";

    private static IEnumerable<string> NamesOf(JsonTypeInfo info) => info.Type.IsEnum
        ? EnumTable.MembersOf(info.Type).Select(member => $"{member}")
        : info.Properties.Select(property => property.Name)
            .Prepend(info.Kind == JsonTypeInfoKind.None ? info.Type.Name : $"{info.Kind}");
}
