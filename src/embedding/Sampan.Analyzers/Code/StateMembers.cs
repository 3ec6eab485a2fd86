using System.Collections.Concurrent;
using Sampan.Analyzers.Flow;
using Sampan.Analyzers.Library;

namespace Sampan.Analyzers.Code;

/// <summary>Decides which members belong to a replicated state, and which of its objects can change.</summary>
internal sealed class StateMembers
{
    private readonly ConcurrentDictionary<ISymbol, bool> _isStored = new(SymbolEqualityComparer.Default);
    private readonly ConcurrentDictionary<ITypeSymbol, bool> _canChange = new(SymbolEqualityComparer.Default);

    /// <summary>Whether replicas must agree about a member. A member with [JsonIgnore] is a cache.</summary>
    public bool IsStored(ISymbol member) =>
        _isStored.GetOrAdd(member.OriginalDefinition, key => !IsIgnored(key) || BacksStoredProperty(key));

    /// <summary>Returns the value for a part of the state with this type.</summary>
    public Value ValueOf(ITypeSymbol? type)
    {
        if (type is null || IsScalar(type))
        {
            return Value.Unknown;
        }

        return new Value
        {
            Origin = _canChange.GetOrAdd(type, key => CanChange(key, []))
                ? ObjectOrigin.MutableState
                : ObjectOrigin.State,
        };
    }

    private static bool IsScalar(ITypeSymbol type) =>
        type.TypeKind is TypeKind.Enum or TypeKind.Delegate
        || type.SpecialType == SpecialType.System_String
        || (type.IsValueType && type.IsOfDotNet() && type.Arguments().IsEmpty);

    private static bool IsIgnored(ISymbol member) => member.GetAttributes().Any(attribute =>
        attribute.AttributeClass is { Name: "JsonIgnoreAttribute" }
        && attribute.NamedArguments.All(condition => condition.Value.Value is 1)); // JsonIgnoreCondition.Always

    // A property with its own getter and setter stores its value in a field that must have [JsonIgnore].
    private static bool BacksStoredProperty(ISymbol field) =>
        field.ContainingType.GetMembers().OfType<IPropertySymbol>()
            .Where(property => property.SetMethod is not null && !IsIgnored(property))
            .SelectMany(property => property.GetMethod?.Syntax() ?? [])
            .SelectMany(getter => getter.DescendantTokens())
            .Any(token => string.Equals(token.ValueText, field.Name, StringComparison.Ordinal));

    private static bool IsAssignable(ISymbol member) =>
        member is IFieldSymbol { IsReadOnly: false } or IPropertySymbol { SetMethod.IsInitOnly: false };

    private static bool HoldsValue(ISymbol member) => member switch
    {
        IFieldSymbol field => !field.IsStatic && !field.IsImplicitlyDeclared,
        IPropertySymbol { IsStatic: false, IsIndexer: false } property => property.SetMethod is not null
            || property.ContainingType.GetMembers().OfType<IFieldSymbol>()
                .Any(field => field.AssociatedSymbol.IsSame(property)),
        _ => false,
    };

    // An array does not count by itself, because most states replace their arrays and never write to them.
    private bool CanChange(ITypeSymbol type, ImmutableList<ITypeSymbol> around)
    {
        if (IsScalar(type) || around.Contains(type.OriginalDefinition, SymbolEqualityComparer.Default))
        {
            return false;
        }

        if (type is IArrayTypeSymbol || type.IsOfDotNet())
        {
            return Containers.IsMutable(type) || type.Arguments().Any(argument => CanChange(argument, around));
        }

        if (type.WithBases().Any(Containers.IsMutable))
        {
            return true;
        }

        around = around.Add(type.OriginalDefinition);
        return type.WithBases().SelectMany(part => part.GetMembers()).Where(HoldsValue).Where(IsStored).Any(member =>
            (type.IsReferenceType && IsAssignable(member))
            || CanChange(member is IFieldSymbol field ? field.Type : ((IPropertySymbol)member).Type, around));
    }
}
