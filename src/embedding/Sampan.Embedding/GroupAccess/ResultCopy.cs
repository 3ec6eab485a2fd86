using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Sampan.GroupAccess;

/// <summary>
/// Copies the result of a read, so that it shares nothing with the state that either side can change. It copies fields,
/// and not JSON, because a result can have any type, such as an anonymous one. Immutable objects stay the same.
/// </summary>
internal sealed class ResultCopy
{
    private readonly Dictionary<object, object> _copies = new(ReferenceEqualityComparer.Instance);
    private readonly List<IEnumerable> _tables = [];

    /// <summary>Returns a copy of a value, or the value itself if it cannot change.</summary>
    public static T Of<T>(T value)
    {
        if (Declared<T>.IsConstant || value is null)
        {
            return value;
        }

        var copy = new ResultCopy();
        var result = copy.Copy(Evaluate(value, typeof(T)));
        copy._tables.ForEach(Rehash);
        return result is T same ? same : value;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = nameof(MemberwiseClone))]
    private static extern object Clone(object value);

    // A key that equals only itself has another hash code than its copy.
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "JSON fills these collections too.")]
    private static void Rehash(IEnumerable table)
    {
        var (type, map) = (table.GetType(), table as IDictionary);
        var (keys, values) = ((map?.Keys ?? table).Cast<object>().ToArray(), map?.Values.Cast<object>().ToArray());
        if (type.GetMethod("Clear") is { } clear && type.GetMethod("Add") is { } add)
        {
            clear.Invoke(table, []);
            for (var i = 0; i < keys.Length; i++)
            {
                add.Invoke(table, values is null ? [keys[i]] : [keys[i], values[i]]);
            }
        }
    }

    // A query would run later, and its functions refer to the state. So an array takes its place, if that fits.
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "The query has code for arrays of its elements.")]
    private static object? Evaluate<T>(T value, Type? declared)
    {
        if (value is not IEnumerable query || ResultType.Of(query.GetType()).QueryElement is not { } element
            || declared?.IsAssignableFrom(element.MakeArrayType()) != true)
        {
            return value;
        }

        var found = query.Cast<object>().ToArray();
        var array = Array.CreateInstance(element, found.Length);
        found.CopyTo(array, 0);
        return array;
    }

    private object? Copy<T>(T value)
    {
        if (value is not object original || ResultType.Of(original.GetType()) is not { IsPlain: false } type)
        {
            return value;
        }

        if (_copies.TryGetValue(original, out var known))
        {
            return known;
        }

        RuntimeHelpers.EnsureSufficientExecutionStack();
        var copy = original is Array array ? array.Clone() : Clone(original);
        if (original is not ValueType)
        {
            _copies[original] = copy;
        }

        var differs = copy is Array elements ? CopyElements(elements, type) : CopyFields(copy, type);
        if (!differs && !type.IsMutable)
        {
            return _copies[original] = original;
        }

        if (copy is IEnumerable table && HasCopiedKeys(table))
        {
            _tables.Add(table);
        }

        return copy;
    }

    private bool CopyFields<T>(T copy, ResultType type)
    {
        var differs = false;
        foreach (var field in type.Parts)
        {
            var part = field.GetValue(copy);
            if (Copy(Evaluate(part, field.FieldType)) is var own && !ReferenceEquals(own, part))
            {
                field.SetValue(copy, own);
                differs = true;
            }
        }

        return differs;
    }

    private bool CopyElements(Array copy, ResultType type)
    {
        var declared = copy.GetType().GetElementType();
        for (var i = 0; !type.HasConstantElements && copy.Rank == 1 && i < copy.Length; i++)
        {
            var element = copy.GetValue(i);
            if (Copy(Evaluate(element, declared)) is var own && !ReferenceEquals(own, element))
            {
                copy.SetValue(own, i);
            }
        }

        return true;
    }

    private static bool HasCopiedKeys(IEnumerable table) => table.GetType() is { IsGenericType: true } type
        && type.GetGenericTypeDefinition() is var open && (open == typeof(HashSet<>) || open == typeof(Dictionary<,>))
        && !ResultType.IsConstant(type.GenericTypeArguments[0], []);

    private static class Declared<T>
    {
        public static readonly bool IsConstant = ResultType.IsConstant(typeof(T), []);
    }
}
