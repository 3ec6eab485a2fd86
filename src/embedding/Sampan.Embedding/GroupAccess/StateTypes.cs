using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Sampan.Json;

namespace Sampan.GroupAccess;

/// <summary>
/// The types that a state declares: those of its fields, their elements and their fields in turn. Only an object of
/// such a type can be a part of the state, so <see cref="ResultCopy"/> copies no other one for its own sake. Any
/// thread.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "JSON uses the members of the state's types.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "JSON uses the members of the state's types.")]
internal sealed class StateTypes
{
    private const BindingFlags Statics = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly HashSet<Type> _declared = [];
    private readonly ConcurrentDictionary<Type, Plan> _plans = new();

    // A program that is compiled ahead of time may not list all fields, so any type can be a part of its state.
    private StateTypes(Type state)
    {
        Declare(state);
        Declare(RuntimeFeature.IsDynamicCodeSupported ? state : typeof(object));
    }

    /// <summary>Returns the types of a state.</summary>
    public static StateTypes Of<TState>() => Cached<TState>.Types;

    /// <summary>Returns how an object of this exact type is copied.</summary>
    public Plan PlanOf(Type type) => _plans.GetOrAdd(type, static (one, types) => types.MakePlan(one), this);

    /// <summary>Whether no value that a field of this type holds can change.</summary>
    public bool IsConstant(Type type) => IsConstant(type, isElement: false, []);

    private static IEnumerable<Type> DerivedOf(Type type) =>
        type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false).Select(one => one.DerivedType);

    // Neither a command nor a caller can change these without a cast.
    private static bool IsReadOnlyCollection(Type type) => type.IsGenericType
        && (ResultType.IsImmutableCollection(type) || type.GetGenericTypeDefinition() == typeof(ReadOnlyMemory<>))
        && !type.IsNested;

    private static bool IsReadOnlyView(Type type) =>
        type.IsInterface && TypeRules.IsOfNet(type) && type.Name.StartsWith("IReadOnly", StringComparison.Ordinal);

    private static bool IsIgnored(FieldInfo field)
    {
        var name = field.Name.TrimStart('<').Split('>')[0];
        var member = field.DeclaringType?.GetProperty(name, ResultType.Own) as MemberInfo ?? field;
        return member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always };
    }

    private void Declare(Type type)
    {
        if (!_declared.Add(type))
        {
            return;
        }

        var fields = TypeRules.IsOfNet(type) ? [] : ResultType.Of(type).Fields;
        var elements =
            type.GetInterfaces().Where(one => one.IsGenericType && typeof(IEnumerable).IsAssignableFrom(one));
        var parts = fields.Select(field => field.FieldType).Concat(DerivedOf(type))
            .Concat(elements.Append(type).SelectMany(one => one.GenericTypeArguments)).Append(type.GetElementType());
        foreach (var part in parts.OfType<Type>())
        {
            Declare(part);
        }
    }

    private bool IsDeclared(Type type) => _declared.Any(declared => declared.IsAssignableFrom(type));

    // A class that the state declares has no other derived types than it names, because JSON would lose those. A view
    // counts only in the elements of an immutable collection, because a read function can also wrap a part of the
    // state.
    private bool IsConstant(Type type, bool isElement, HashSet<Type> open)
    {
        if (IsReadOnlyCollection(type) || (isElement && IsReadOnlyView(type)))
        {
            return type.GenericTypeArguments.All(part => IsConstant(part, _declared.Contains(type), open));
        }

        if (type.IsInterface || type == typeof(object))
        {
            var named = _declared.Contains(type) ? DerivedOf(type).ToArray() : [];
            return ResultType.IsComparer(type)
                || (named.Length > 0 && (!open.Add(type) || named.All(one => IsConstant(one, isElement, open))));
        }

        var (result, derived) = (ResultType.Of(type), DerivedOf(type).ToArray());
        if (!result.IsData || result.IsMutable)
        {
            return !result.IsData;
        }

        var namesAllDerived = _declared.Contains(type) && !TypeRules.IsOfNet(type);
        var parts = result.Fields.Select(field => field.FieldType).Concat(derived);
        return (type.IsValueType || type.IsSealed || namesAllDerived)
            && (!open.Add(type) || parts.All(part => IsConstant(part, isElement, open)));
    }

    private Plan MakePlan(Type type)
    {
        var result = ResultType.Of(type);
        var isConstant = !result.IsData || (IsReadOnlyCollection(type) && IsConstant(type));
        var parts = isConstant ? [] : Array.FindAll(result.Fields, field => !IsConstant(field.FieldType));
        var isOwnClass = !TypeRules.IsOfNet(type) && !type.IsArray && !type.IsValueType;
        var links = isOwnClass && IsDeclared(type) ? Array.FindAll(parts, IsLink) : [];
        return new Plan
        {
            Type = result,
            IsPlain = !result.IsMutable && parts.Length == 0,
            MayBeState = result.IsMutable && IsDeclared(type),
            IsOwnClass = isOwnClass,
            Parts = [.. parts.Except(links).Select(field => (field, TypeRules.IsOfNet(field.DeclaringType ?? type)))],
            Links = links,
            HasConstantElements = type.GetElementType() is { } element && IsConstant(element),
            Statics = isOwnClass
                ? Array.FindAll(type.GetFields(Statics), one => one.IsInitOnly && one.FieldType == type)
                : [],
        };
    }

    // Such a reference, usually to a parent, would make the copy of one object a copy of the whole state.
    private static bool IsLink(FieldInfo field) =>
        !field.FieldType.IsValueType && !typeof(IEnumerable).IsAssignableFrom(field.FieldType) && IsIgnored(field);

    /// <summary>How an object is copied.</summary>
    public sealed class Plan
    {
        /// <summary>Its type.</summary>
        public required ResultType Type { get; init; }

        /// <summary>Whether neither it nor anything in it can change.</summary>
        public required bool IsPlain { get; init; }

        /// <summary>Whether it can change, and the state declares its type.</summary>
        public required bool MayBeState { get; init; }

        /// <summary>Whether its type is a class of the application.</summary>
        public required bool IsOwnClass { get; init; }

        /// <summary>The fields whose values may need a copy, and whether .NET declares them.</summary>
        public required (FieldInfo Field, bool IsOfNet)[] Parts { get; init; }

        /// <summary>The references that JSON ignores. They are not followed.</summary>
        public required FieldInfo[] Links { get; init; }

        /// <summary>Whether it is an array whose elements cannot change.</summary>
        public required bool HasConstantElements { get; init; }

        /// <summary>The static fields with instances of its class, such as <c>Account.None</c>.</summary>
        public required FieldInfo[] Statics { get; init; }
    }

    private static class Cached<TState>
    {
        public static readonly StateTypes Types = new(typeof(TState));
    }
}
