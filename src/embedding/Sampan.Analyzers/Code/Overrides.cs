namespace Sampan.Analyzers.Code;

/// <summary>Finds the methods that a virtual call can run.</summary>
internal sealed class Overrides(Compilation compilation)
{
    private readonly Lazy<ILookup<ISymbol, INamedTypeSymbol>> _subtypes = new(() =>
        TypesIn(compilation.Assembly.GlobalNamespace)
            .SelectMany(type => type.WithSupertypes().Skip(1).Select(super => (super, type)))
            .ToLookup(
                pair => (ISymbol)pair.super.OriginalDefinition, pair => pair.type, SymbolEqualityComparer.Default));

    /// <summary>Returns the method that an object of exactly this type runs.</summary>
    public static IMethodSymbol In(INamedTypeSymbol type, IMethodSymbol method)
    {
        if (method.ContainingType.TypeKind == TypeKind.Interface)
        {
            var contracts = type.AllInterfaces
                .Where(contract => contract.OriginalDefinition.IsSame(method.ContainingType.OriginalDefinition))
                .OrderByDescending(contract => contract.IsSame(method.ContainingType));
            var declared = contracts.FirstOrDefault()?.GetMembers(method.Name)
                .FirstOrDefault(member => member.OriginalDefinition.IsSame(method.OriginalDefinition));
            if (declared is null || type.FindImplementationForInterfaceMember(declared) is not IMethodSymbol found)
            {
                return method;
            }

            method = found;
        }

        return type.WithBases().SelectMany(part => part.GetMembers(method.Name)).OfType<IMethodSymbol>()
            .FirstOrDefault(candidate => IsOrOverrides(candidate, method)) ?? method;
    }

    /// <summary>Returns the types of the compilation that derive from a type or implement it.</summary>
    public IEnumerable<INamedTypeSymbol> SubtypesOf(ITypeSymbol type) =>
        type.IsSealed ? [] : _subtypes.Value[type.OriginalDefinition];

    /// <summary>Returns the methods that an object of a declared type can run.</summary>
    public IEnumerable<IMethodSymbol> Of(IMethodSymbol method, ITypeSymbol? declared)
    {
        var owner = declared as INamedTypeSymbol ?? method.ContainingType;
        // Any class of the application can be an IEnumerable or an object, so its methods say nothing about this call.
        if (owner.IsOfDotNet())
        {
            return [method];
        }

        return SubtypesOf(owner).Where(type => CanBe(type, owner)).Append(owner).Where(type => !type.IsAbstract)
            .Select(type => In(type, method))
            .DefaultIfEmpty(method)
            .Distinct<IMethodSymbol>(SymbolEqualityComparer.Default);
    }

    private static bool IsOrOverrides(IMethodSymbol? candidate, IMethodSymbol method) =>
        candidate is not null
        && (candidate.OriginalDefinition.IsSame(method.OriginalDefinition)
            || IsOrOverrides(candidate.OverriddenMethod, method));

    private static bool IsOpen(ITypeSymbol type) => type is ITypeParameterSymbol || type.Arguments().Any(IsOpen);

    private static IEnumerable<INamedTypeSymbol> TypesIn(INamespaceOrTypeSymbol container) =>
        container.GetMembers().OfType<INamespaceOrTypeSymbol>()
            .SelectMany(inner => inner is INamedTypeSymbol type ? TypesIn(type).Prepend(type) : TypesIn(inner));

    // An IRule<Order> is never a class that implements only IRule<Invoice>.
    private bool CanBe(INamedTypeSymbol type, INamedTypeSymbol owner) =>
        IsOpen(owner) || IsOpen(type) || compilation.HasImplicitConversion(type, owner);
}
