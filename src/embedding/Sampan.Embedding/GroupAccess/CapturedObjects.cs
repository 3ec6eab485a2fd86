using System.Collections;

namespace Sampan.GroupAccess;

/// <summary>
/// The objects that a read function has captured, directly or in a list or an array. The caller has them anyway, so a
/// copy would protect nothing, and would no longer equal its original. One thread.
/// </summary>
internal sealed class CapturedObjects(Delegate read)
{
    private readonly Dictionary<Type, HashSet<object>?> _byType = [];

    /// <summary>Whether the function has captured an object.</summary>
    public bool Contains<T>(T value)
        where T : class
    {
        // Most results have one object of a type, for which a search costs less than a table.
        var type = value.GetType();
        if (_byType.TryAdd(type, null))
        {
            return Find(read.Target, type).Contains(value, ReferenceEqualityComparer.Instance);
        }

        return (_byType[type] ??= Find(read.Target, type).ToHashSet(ReferenceEqualityComparer.Instance))
            .Contains(value);
    }

    // The compiler keeps captured variables in a class of its own, which refers to those of the enclosing scopes.
    private static IEnumerable<object> Find<TClosure>(TClosure closure, Type wanted)
    {
        if (closure?.GetType() is not { } type || !type.Name.StartsWith("<>c__DisplayClass", StringComparison.Ordinal))
        {
            yield break;
        }

        foreach (var value in ResultType.Of(type).Fields.Select(field => field.GetValue(closure)))
        {
            var found = value is IList list && CanHold(list.GetType(), wanted) ? ElementsOf(list) : Find(value, wanted);
            foreach (var one in found.Append(value).Where(wanted.IsInstanceOfType).OfType<object>())
            {
                yield return one;
            }
        }
    }

    private static bool CanHold(Type list, Type element) =>
        (list.GetElementType() ?? list.GenericTypeArguments.FirstOrDefault())?.IsAssignableFrom(element) == true;

    // An enumerator would throw if another thread added an element.
    private static IEnumerable<object?> ElementsOf(IList list) =>
        Enumerable.Range(0, list is Array { Rank: > 1 } ? 0 : list.Count).Select(i => list[i]);
}
