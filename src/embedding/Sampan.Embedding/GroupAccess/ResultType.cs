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
    private const BindingFlags Own =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, ResultType> _known = new();

    private ResultType(Type type)
    {
        IsData = IsDataType(type);
        var fields = IsData ? FieldsOf(type).ToArray() : [];
        Fields = fields;
        Parts = Array.FindAll(fields, field => !IsConstant(field.FieldType, []));
        IsMutable = IsData && (type.IsArray || (!type.IsValueType && !IsImmutableCollection(type)
            && Array.Exists(fields, field => !field.IsInitOnly)));
        HasConstantElements = type.GetElementType() is { } element && IsConstant(element, []);
        QueryElement = type.DeclaringType == typeof(Enumerable) || type.Name.Contains(">d__", StringComparison.Ordinal)
            ? Array.Find(type.GetInterfaces(), IsSequence)?.GenericTypeArguments[0]
            : null;
        IsPlain = !IsMutable && Parts.Length == 0;
    }

    /// <summary>Whether its instances can be a part of a state, unlike a delegate, a task or a service.</summary>
    public bool IsData { get; }

    /// <summary>Whether an instance can change.</summary>
    public bool IsMutable { get; }

    /// <summary>Whether neither an instance nor anything in it can change.</summary>
    public bool IsPlain { get; }

    /// <summary>Whether it is an array whose elements cannot change.</summary>
    public bool HasConstantElements { get; }

    /// <summary>The type of the elements of a LINQ query or an iterator method; null for other types.</summary>
    public Type? QueryElement { get; }

    /// <summary>All fields.</summary>
    public FieldInfo[] Fields { get; }

    /// <summary>The fields whose values can change or contain something that can.</summary>
    public FieldInfo[] Parts { get; }

    /// <summary>Returns the description of the type of an instance.</summary>
    public static ResultType Of(Type type) => _known.GetOrAdd(type, static one => new ResultType(one));

    /// <summary>Whether no value that is declared with this type can change.</summary>
    public static bool IsConstant(Type type, HashSet<Type> open) =>
        type != typeof(object) && !type.IsArray
        && (type.IsInterface ? IsComparer(type)
            : !IsDataType(type) || !open.Add(type) || ((type.IsValueType || type.IsSealed) && FieldsOf(type)
                .All(field => (type.IsValueType || field.IsInitOnly) && IsConstant(field.FieldType, open))));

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

    private static bool IsImmutableCollection(Type type) =>
        type.Namespace is "System.Collections.Immutable" or "System.Collections.Frozen";

    private static bool IsSequence(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IEnumerable<>);

    private static bool IsComparer(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() is var open
        && (open == typeof(IComparer<>) || open == typeof(IEqualityComparer<>));

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(Own).Concat(FieldsOf(type.BaseType));
}
