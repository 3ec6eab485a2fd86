using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Sampan.GroupAccess;

/// <summary>
/// Copies the result of a read, so that it shares nothing with the state that either side can change. It copies fields,
/// and not JSON, because a result can have any type, such as an anonymous one. Immutable objects and the caller's own
/// ones stay the same (docs/internals/embedding.md).
/// </summary>
/// <param name="types">The types of the state.</param>
/// <param name="captured">The objects of the caller; null to copy every object that can change.</param>
internal sealed class ResultCopy(StateTypes types, CapturedObjects? captured)
{
    private readonly Dictionary<object, object> _copies = new(ReferenceEqualityComparer.Instance);
    private readonly List<IEnumerable> _tables = [];
    private readonly List<(object Copy, FieldInfo Link)> _links = [];

    // How often an object was replaced that may be a part of the state.
    private int _replaced;

    /// <summary>Returns a value that shares nothing with the state that can change.</summary>
    /// <param name="value">The result.</param>
    /// <param name="read">The function that has returned it; null to share nothing with the caller either.</param>
    public static T Of<TState, T>(T value, Delegate? read)
    {
        if (Declared<TState, T>.IsConstant || value is null)
        {
            return value;
        }

        var copy = new ResultCopy(StateTypes.Of<TState>(), read is null ? null : new CapturedObjects(read));
        var result = copy.Copy(copy.Evaluate(value, typeof(T)), isInternal: false);
        copy._tables.ForEach(Rehash);
        foreach (var (owner, link) in copy._links)
        {
            if (link.GetValue(owner) is { } target && copy._copies.TryGetValue(target, out var copied))
            {
                link.SetValue(owner, copied);
            }
        }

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
    private object? Evaluate<T>(T value, Type? declared)
    {
        if (value is not IEnumerable query || ResultType.Of(query.GetType()).QueryElement is not { } element
            || declared?.IsAssignableFrom(element.MakeArrayType()) != true)
        {
            return value;
        }

        var found = query.Cast<object>().ToArray();
        var array = Array.CreateInstance(element, found.Length);
        found.CopyTo(array, 0);
        _replaced++;
        return array;
    }

    // The internal parts of a collection of .NET are copied together, so that the copy of the collection has its own.
    private object? Copy<T>(T value, bool isInternal)
    {
        if (value is not object original || types.PlanOf(original.GetType()) is not { IsPlain: false } plan)
        {
            return value;
        }

        if (_copies.TryGetValue(original, out var known))
        {
            _replaced += ReferenceEquals(known, original) ? 0 : 1;
            return known;
        }

        if (plan.IsOwnClass && IsOfCaller(original, plan))
        {
            return original;
        }

        RuntimeHelpers.EnsureSufficientExecutionStack();
        var copy = original is Array array ? array.Clone() : Clone(original);
        if (original is not ValueType)
        {
            _copies[original] = copy;
        }

        var before = _replaced;
        _replaced += plan.MayBeState || (captured is null && plan.Type.IsMutable) ? 1 : 0;
        var differs = copy is Array elements ? CopyElements(elements, plan, isInternal) : CopyFields(copy, plan);
        var isNeededInside = isInternal && !plan.IsOwnClass && (differs || plan.Type.IsMutable);
        if (_replaced == before && !isNeededInside)
        {
            return original is ValueType ? original : _copies[original] = original;
        }

        _links.AddRange(plan.Links.Select(link => (copy, link)));
        if (copy is IEnumerable table && HasCopiedKeys(table))
        {
            _tables.Add(table);
        }

        return copy;
    }

    private bool IsOfCaller<T>(T value, StateTypes.Plan plan)
        where T : class => captured is not null
        && (Array.Exists(plan.Statics, field => ReferenceEquals(field.GetValue(null), value))
            || captured.Contains(value));

    private bool CopyFields<T>(T copy, StateTypes.Plan plan)
    {
        var differs = false;
        foreach (var (field, isOfNet) in plan.Parts)
        {
            var part = field.GetValue(copy);
            if (Copy(Evaluate(part, field.FieldType), isOfNet) is var own && !ReferenceEquals(own, part))
            {
                field.SetValue(copy, own);
                differs = true;
            }
        }

        return differs;
    }

    private bool CopyElements(Array copy, StateTypes.Plan plan, bool isInternal)
    {
        var declared = copy.GetType().GetElementType();
        for (var i = 0; !plan.HasConstantElements && copy.Rank == 1 && i < copy.Length; i++)
        {
            var element = copy.GetValue(i);
            if (Copy(Evaluate(element, declared), isInternal) is var own && !ReferenceEquals(own, element))
            {
                copy.SetValue(own, i);
            }
        }

        return true;
    }

    private bool HasCopiedKeys(IEnumerable table) => table.GetType() is { IsGenericType: true } type
        && type.GetGenericTypeDefinition() is var open && (open == typeof(HashSet<>) || open == typeof(Dictionary<,>))
        && !types.IsConstant(type.GenericTypeArguments[0]);

    private static class Declared<TState, T>
    {
        public static readonly bool IsConstant = StateTypes.Of<TState>().IsConstant(typeof(T));
    }
}
