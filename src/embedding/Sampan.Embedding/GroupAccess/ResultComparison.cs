using System.Collections;
using System.Runtime.CompilerServices;
using Sampan.Json;

namespace Sampan.GroupAccess;

/// <summary>
/// Compares the contents of two results. It does not ask objects that can change, because their <c>Equals</c> may
/// compare only an ID or the reference.
/// </summary>
internal sealed class ResultComparison
{
    private readonly Dictionary<object, object> _open = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether two results have the same contents.</summary>
    public static bool AreEqual<T>(T one, T other) => new ResultComparison().Compare((one, other));

    private bool Compare((object? One, object? Other) pair)
    {
        if (pair is not ({ } one, { } other) || ReferenceEquals(one, other) || one.GetType() != other.GetType()
            || ResultType.Of(one.GetType()) is not { IsData: true } type || JsonContract.IsUnset(one)
            || JsonContract.IsUnset(other))
        {
            return Equals(pair.One, pair.Other);
        }

        if (one is not ValueType && !_open.TryAdd(one, other) && ReferenceEquals(_open[one], other))
        {
            return true;
        }

        // The fields of a collection of .NET include its capacity and its version. A grouping also has a key.
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var fields = one is IEnumerable
            ? type.Fields.Where(
                field => field.Name is "_key" || !TypeRules.IsOfNet(field.DeclaringType ?? field.FieldType))
            : type.Fields;
        return fields.All(field => Compare((field.GetValue(one), field.GetValue(other))))
            && (pair is not (IEnumerable first, IEnumerable second) || first.Cast<object>().SequenceEqual(
                second.Cast<object>(), EqualityComparer<object>.Create((left, right) => Compare((left, right)))));
    }
}
