using System.Collections;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>
/// Compares a state with the copy that was read from its JSON. It finds the losses that depend on the values, which
/// <see cref="ContractCheck"/> cannot see in the types.
/// </summary>
internal sealed class LossCheck
{
    private const string Changed = " changes, as text does that was cut inside a character. Cut text only between "
        + "characters";

    private readonly JsonSerializerOptions _options;
    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<Type, bool> _isMutable = [];

    private LossCheck(JsonSerializerOptions options) => _options = options;

    /// <summary>Returns the path of the first loss, and what to do; null if there is none.</summary>
    public static string? Find<TState>(TState state, TState? copy, JsonTypeInfo<TState> type) =>
        new LossCheck(type.Options).Compare((state, copy), type.Type) is { } loss ? $"${loss}" : null;

    // Hash tables compare strings ordinally by default.
    private static IEnumerable<Type?> ComparersOf(IEnumerable collection) => TypeRules.ComparersOf(collection)
        .Select(type => type == DefaultOf<string>() ? StringComparer.Ordinal.GetType() : type);

    private static Type DefaultOf<TKey>() => EqualityComparer<TKey>.Default.GetType();

    private string? Compare((object? Original, object? Copy) pair, Type declared)
    {
        if (pair is not ({ } original, { } copy))
        {
            return null;
        }

        if (original is string or char)
        {
            return original.Equals(copy) ? null : Changed;
        }

        var info = _options.GetTypeInfo(Nullable.GetUnderlyingType(declared) ?? declared);
        if (info.Kind == JsonTypeInfoKind.None || JsonContract.IsUnset(original))
        {
            return null;
        }

        var type = original.GetType();
        if ((original is Array { Length: > 0 } || IsMutable(type)) && !_seen.Add(original))
        {
            return " is also referenced from another place, and becomes a separate copy. Keep the object in one "
                + "place, and store its key elsewhere";
        }

        if (info.ElementType is { } element)
        {
            return pair is (IEnumerable items, IEnumerable copies) ? CompareElements(items, copies, element) : null;
        }

        if (type != copy.GetType())
        {
            return $" loses its type {TypeRules.NameOf(type)}. Name that type in a [JsonDerivedType] attribute of "
                + TypeRules.NameOf(declared);
        }

        foreach (var property in _options.GetTypeInfo(type).Properties)
        {
            if (property is { Get: { } get, CustomConverter: null, PropertyType.IsPrimitive: false }
                && Compare((get(original), get(copy)), property.PropertyType) is { } loss)
            {
                return $".{property.Name}{loss}";
            }
        }

        return null;
    }

    private string? CompareElements(IEnumerable items, IEnumerable copies, Type element)
    {
        if (items is not IList && !ComparersOf(items).SequenceEqual(ComparersOf(copies)))
        {
            return " loses its comparer. Create the collection in the initializer of a property";
        }

        if (items is IDictionary entries && copies is IDictionary copied)
        {
            foreach (DictionaryEntry entry in entries)
            {
                if ((copied.Contains(entry.Key) ? Compare((entry.Value, copied[entry.Key]), element) : Changed)
                    is { } loss)
                {
                    return $"[{StoredJson.Clean($"{entry.Key}")}]{loss}";
                }
            }

            return null;
        }

        // The order of an immutable set depends on hash codes, so its elements cannot be paired.
        var type = items.GetType();
        return element.IsPrimitive
            || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableHashSet<>))
            ? null
            : items.Cast<object?>().Zip(copies.Cast<object?>())
                .Select((pair, i) => element.IsInstanceOfType(pair.First) && Compare(pair, element) is { } loss
                    ? $"[{i}]{loss}"
                    : null)
                .FirstOrDefault(loss => loss is not null);
    }

    private bool IsMutable(Type type)
    {
        if (!_isMutable.TryGetValue(type, out var isMutable))
        {
            isMutable = _isMutable[type] = !type.IsValueType
                && (MemberFilling.IsFillable(type) || MemberFilling.FieldsOf(type).Any(field => !field.IsInitOnly));
        }

        return isMutable;
    }
}
