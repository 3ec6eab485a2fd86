using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using Sampan.Json;

namespace Sampan.GroupAccess;

/// <summary>What <see cref="ResultCopy"/> needs to know about a type. Any thread.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "JSON uses the members of the state's types.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "JSON uses the members of the state's types.")]
internal sealed class ResultType
{
    /// <summary>Finds the instance members that a type itself declares.</summary>
    public const BindingFlags Own =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, ResultType> _known = new();

    private ResultType(Type type)
    {
        IsData = IsDataType(type);
        var fields = IsData ? FieldsOf(type).ToArray() : [];
        Fields = fields;
        IsMutable = IsData && (type.IsArray || (!type.IsValueType && !IsImmutableCollection(type)
            && Array.Exists(fields, field => !field.IsInitOnly)));
        QueryElement = type.DeclaringType == typeof(Enumerable) || type.Name.Contains(">d__", StringComparison.Ordinal)
            ? Array.Find(type.GetInterfaces(), IsSequence)?.GenericTypeArguments[0]
            : null;
    }

    /// <summary>Whether its instances can be a part of a state, unlike a delegate, a task or a service.</summary>
    public bool IsData { get; }

    /// <summary>Whether an instance can change.</summary>
    public bool IsMutable { get; }

    /// <summary>The type of the elements of a LINQ query or an iterator method; null for other types.</summary>
    public Type? QueryElement { get; }

    /// <summary>All fields.</summary>
    public FieldInfo[] Fields { get; }

    /// <summary>Returns the description of the type of an instance.</summary>
    public static ResultType Of(Type type) => _known.GetOrAdd(type, static one => new ResultType(one));

    /// <summary>Whether a type is an immutable collection of .NET, or a part of one.</summary>
    public static bool IsImmutableCollection(Type type) =>
        type.Namespace is "System.Collections.Immutable" or "System.Collections.Frozen";

    /// <summary>Whether a type is the interface of a comparer.</summary>
    public static bool IsComparer(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() is var open
        && (open == typeof(IComparer<>) || open == typeof(IEqualityComparer<>));

    private static bool IsDataType(Type type) =>
        !type.IsPrimitive && !type.IsEnum && !type.IsPointer && !typeof(Delegate).IsAssignableFrom(type)
        && !type.GetInterfaces().Any(IsComparer)
        && (type.IsArray || (TypeRules.IsOfNet(type)
            ? type.IsGenericType && type.IsValueType || IsContainer(type)
            : !typeof(IDisposable).IsAssignableFrom(type)
                || typeof(System.Collections.IEnumerable).IsAssignableFrom(type)));

    private static bool IsContainer(Type type) => type == typeof(StringBuilder)
        || type.Namespace is "System.Linq" or "System.Text.Json.Nodes"
        || type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true
        || type.Name.StartsWith("Tuple`", StringComparison.Ordinal);

    private static bool IsSequence(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IEnumerable<>);

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(Own).Concat(FieldsOf(type.BaseType));
}
