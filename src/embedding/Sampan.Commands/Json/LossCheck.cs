using System.Collections;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>
/// Compares a state with the copy that was read from its JSON. It finds the losses that depend on the values, which
/// <see cref="ContractCheck"/> cannot see in the types.
/// </summary>
/// <remarks>
/// Each replica decides by itself whether it reloads. Whether there is a loss must therefore not depend on hash codes,
/// the time zone, or static fields that can change.
/// </remarks>
internal sealed class LossCheck
{
    private const string Changed = " changes. Look for a setter or constructor that changes values, an initializer of "
        + "a property that JSON omits, or text that was cut inside a character";

    private const string OtherComparer = " loses its comparer. Create the collection in the initializer of a property";

    private readonly JsonSerializerOptions _options;
    private readonly SharingCheck _sharing = new();

    private LossCheck(JsonSerializerOptions options) => _options = options;

    /// <summary>Returns the path of the first loss, and what to do; null if there is none.</summary>
    public static string? Find<TState>(TState state, TState? copy, JsonTypeInfo<TState> type) =>
        new LossCheck(type.Options).Compare((state, copy), type.Type) is { } loss ? $"${loss}" : null;

    /// <summary>Describes the loss of a derived type, as the end of a sentence about its path.</summary>
    public static string DescribeType(Type type, Type declared) =>
        $" loses its type {TypeRules.NameOf(type)}. Name that type in a [JsonDerivedType] attribute of "
        + TypeRules.NameOf(declared);

    // The application decides what a converter or a type with its own JSON form preserves. Only plain values count.
    private static string? CompareValues((object? Original, object? Copy) pair) => pair switch
    {
        (DateTime { Kind: DateTimeKind.Local }, not null) => null,
        (byte[] bytes, byte[] copied) => bytes.AsSpan().SequenceEqual(copied) ? null : Changed,
        (null or IConvertible or Guid or TimeSpan or DateTimeOffset or DateOnly or TimeOnly, _) or (_, null) =>
            Equals(pair.Original, pair.Copy) ? null : Changed,
        _ => JsonContract.IsUnset(pair.Original) == JsonContract.IsUnset(pair.Copy) ? null : Changed,
    };

    private string? Compare((object? Original, object? Copy) pair, Type declared)
    {
        if (pair is not ({ } original, { } copy) || original is string || declared.IsPrimitive
            || JsonContract.IsUnset(original) || JsonContract.IsUnset(copy))
        {
            return CompareValues(pair);
        }

        var info = _options.GetTypeInfo(Nullable.GetUnderlyingType(declared) ?? declared);
        if (info.Kind == JsonTypeInfoKind.None)
        {
            return CompareValues(pair);
        }

        if (original is not ValueType && original != copy && _sharing.Find(original, info) is { } sharing)
        {
            return sharing;
        }

        if (info.ElementType is { } element)
        {
            return pair is (IEnumerable items, IEnumerable copies) ? CompareElements(items, copies, element) : null;
        }

        var type = original.GetType();
        if (type != copy.GetType())
        {
            return DescribeType(type, declared);
        }

        foreach (var property in _options.GetTypeInfo(type).Properties)
        {
            var values = (property.Get?.Invoke(original), property.Get?.Invoke(copy));
            if ((property.CustomConverter is null ? Compare(values, property.PropertyType) : CompareValues(values))
                is { } loss)
            {
                return $".{property.Name}{loss}";
            }
        }

        return null;
    }

    private string? CompareElements(IEnumerable items, IEnumerable copies, Type element)
    {
        if ((items, copies) is not (IList and not IDictionary, IList) && !ComparerCheck.AreAlike(items, copies))
        {
            return OtherComparer;
        }

        if (items is IDictionary entries && copies is IDictionary copied)
        {
            return CompareEntries(entries, copied, element);
        }

        if (items.Cast<object?>().Count() != copies.Cast<object?>().Count())
        {
            return Changed;
        }

        // The order of an immutable set depends on hash codes, so its elements cannot be paired.
        var type = copies.GetType();
        return type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableHashSet<>)
            ? null
            : items.Cast<object?>().Zip(copies.Cast<object?>())
                .Select((pair, i) => element.IsInstanceOfType(pair.First ?? pair.Second)
                    && Compare(pair, element) is { } loss
                    ? $"[{i}]{loss}"
                    : null)
                .FirstOrDefault(loss => loss is not null);
    }

    private string? CompareEntries(IDictionary entries, IDictionary copied, Type element)
    {
        foreach (DictionaryEntry entry in entries)
        {
            if ((copied.Contains(entry.Key) ? Compare((entry.Value, copied[entry.Key]), element) : Changed) is { } loss)
            {
                return $"[{StoredJson.Clean($"{entry.Key}")}]{loss}";
            }
        }

        // The order of concurrent and immutable dictionaries can depend on hash codes.
        var isReordered = copied.GetType().Namespace is "System.Collections.Generic"
            && entries.Keys.Cast<object>().Zip(copied.Keys.Cast<object>()).Any(keys => CompareValues(keys) is not null);
        return entries.Count != copied.Count ? Changed : isReordered ? OtherComparer : null;
    }
}
