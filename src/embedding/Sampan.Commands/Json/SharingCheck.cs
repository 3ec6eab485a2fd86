using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>Finds objects of a state whose identity matters, because JSON turns each reference into a copy.</summary>
internal sealed class SharingCheck
{
    private readonly Dictionary<Type, Traits> _traits = [];

    // The visited objects, by whether the application would notice a copy through the reference.
    private readonly HashSet<object> _noticed = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<object> _readOnly = new(ReferenceEqualityComparer.Instance);

    /// <summary>Visits one reference. Returns the end of a sentence about its path; null if nothing is lost.</summary>
    public string? Find<TValue>(TValue original, JsonTypeInfo declared)
        where TValue : class
    {
        var traits = TraitsOf(original.GetType());
        var hasIdentity = declared.Kind == JsonTypeInfoKind.Object
            && (traits.HasIdentity ??= new Func<object, bool>(original.Equals).Method.DeclaringType == typeof(object));
        if (hasIdentity && traits.StaticInstances.Contains(original))
        {
            return " is a static instance, and becomes a copy that does not equal it. Use a record or an enum";
        }

        if (!hasIdentity && (!traits.IsMutable || original is Array { Length: 0 }))
        {
            return null;
        }

        // A collection may be shared as long as all references to it are read-only.
        var isShared = declared.Kind == JsonTypeInfoKind.Object || TraitsOf(declared.Type).IsMutable
            ? !_noticed.Add(original) || _readOnly.Contains(original)
            : _readOnly.Add(original) && _noticed.Contains(original);
        return isShared
            ? " is also referenced from another place, and becomes a separate copy. Keep the object in one place, and "
                + "store its key elsewhere"
            : null;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A removed field is not used.")]
    private static IEnumerable<object?> StaticInstancesOf(Type owner, Type type) =>
        owner.BaseType is not { } parent || TypeRules.IsOfNet(owner)
            ? []
            : owner.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
                .Where(field => field.IsInitOnly && field.FieldType.IsAssignableFrom(type))
                .Select(field => field.GetValue(null))
                .Concat(StaticInstancesOf(parent, type));

    private Traits TraitsOf(Type type) => _traits.GetValueOrDefault(type) ?? (_traits[type] = new Traits(type));

    private sealed class Traits(Type type)
    {
        public bool IsMutable { get; } = type.IsArray || MemberFilling.IsFillable(type)
            || MemberFilling.FieldsOf(type).Any(one => !one.IsInitOnly);

        // Whether an instance equals only itself; null until one was seen.
        public bool? HasIdentity { get; set; }

        public HashSet<object?> StaticInstances =>
            field ??= new(StaticInstancesOf(type, type), ReferenceEqualityComparer.Instance);
    }
}
