using System.Collections;
using Sampan.Machine;

namespace Sampan.GroupAccess;

/// <summary>
/// Finds results of reads that would be used after the read, while commands change the state. Such a mistake works in
/// tests and fails under load, so the read fails at once.
/// </summary>
internal static class SharedResult
{
    /// <summary>Returns what is wrong with a result, as a sentence; null if nothing is known to be wrong.</summary>
    public static string? Describe<TState, TResult>(TResult result, CommandStateMachine<TState> machine)
        where TState : class, new()
    {
        // The declared type is tested first, because the result is usually not in the cache of the processor.
        if (typeof(TResult).IsValueType || typeof(TResult) == typeof(string) || result is null or string)
        {
            return null;
        }

        return ReferenceEquals(result, machine.State)
            ? $"The read returned the state {typeof(TState).Name} itself, which changes while the caller uses it. "
                + "Return a value or a copy."
            : result is IEnumerable && result.GetType().DeclaringType == typeof(Enumerable)
            ? "The read returned a LINQ query, which would run after the read. Call ToArray() on the query."
            : result is IEnumerable collection && (IsView(result.GetType()) || machine.HasMember(collection))
            ? $"The read returned a collection of the state {typeof(TState).Name}, which changes while the caller uses "
                + "it. Return a copy, for example with ToArray()."
            : null;
    }

    // Such as Values and Keys of a dictionary, or a part of a sorted set.
    private static bool IsView(Type type) => type.DeclaringType is { } owner
        && string.Equals(owner.Namespace, typeof(List<>).Namespace, StringComparison.Ordinal)
        && typeof(IEnumerable).IsAssignableFrom(owner);
}
