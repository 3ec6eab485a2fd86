using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Sampan.Json;

/// <summary>Compares the comparers of two collections by their types and arguments.</summary>
internal static class ComparerCheck
{
    private const int DepthMax = 8;

    /// <summary>Whether both collections would treat a new element in the same way.</summary>
    public static bool AreAlike(IEnumerable one, IEnumerable other) =>
        ComparersOf(one).Zip(ComparersOf(other)).All(pair => AreAlike(pair, depth: 0));

    // Hash tables compare strings ordinally by default.
    private static IEnumerable<object?> ComparersOf(IEnumerable collection) => TypeRules.ComparersOf(collection)
        .Select(comparer => comparer == DefaultOf<string>() ? StringComparer.Ordinal : comparer);

    private static EqualityComparer<TKey> DefaultOf<TKey>() => EqualityComparer<TKey>.Default;

    private static bool AreAlike((object? One, object? Other) pair, int depth)
    {
        if (Equals(pair.One, pair.Other) || depth == DepthMax)
        {
            return true;
        }

        if (pair is not ({ } one, { } other) || one.GetType() != other.GetType() || one is IConvertible)
        {
            return false;
        }

        return pair is (Delegate first, Delegate second)
            ? first.Method == second.Method && AreAlike((first.Target, second.Target), depth + 1)
            : ArgumentsOf(one.GetType()).All(
                field => AreAlike((field.GetValue(one), field.GetValue(other)), depth + 1));
    }

    // Only comparers and closures are opened. Another object may be a cache, which differs between the replicas.
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2070",
        Justification = "Without the fields, the types of the comparers and the order of the elements are compared.")]
    private static IEnumerable<FieldInfo> ArgumentsOf(Type type) =>
        type.IsDefined(typeof(CompilerGeneratedAttribute)) || type.GetInterfaces().Any(IsComparer)
            ? type.GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Union(MemberFilling.FieldsOf(type))
            : [];

    private static bool IsComparer(Type type) => type.IsGenericType
        && type.GetGenericTypeDefinition() is var open
        && (open == typeof(IComparer<>) || open == typeof(IEqualityComparer<>));
}
