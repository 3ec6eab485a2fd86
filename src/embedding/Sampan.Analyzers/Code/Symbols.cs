namespace Sampan.Analyzers.Code;

/// <summary>Questions about symbols that need no compilation.</summary>
internal static class Symbols
{
    public static bool IsSame(this ISymbol? symbol, ISymbol? other) =>
        SymbolEqualityComparer.Default.Equals(symbol, other);

    public static IEnumerable<SyntaxNode> Syntax(this ISymbol symbol) =>
        symbol.DeclaringSyntaxReferences.Select(reference => reference.GetSyntax());

    /// <summary>Whether a type is directly in the namespace <c>Sampan</c>.</summary>
    public static bool IsOfSampan(this ITypeSymbol? type) =>
        type?.ContainingNamespace is { Name: "Sampan", ContainingNamespace.IsGlobalNamespace: true };

    public static bool IsCommandException(this ITypeSymbol? type) =>
        type is { Name: "CommandException" } && type.IsOfSampan();

    /// <summary>Whether a state derives from one of the classes that store only their database.</summary>
    public static bool IsReadyState(this ITypeSymbol state) =>
        state.WithBases().Any(type => type.Name is "SqliteState" or "RocksState" && type.IsOfSampan());

    /// <summary>Whether an operation is a <c>??=</c> or its target.</summary>
    public static bool IsLazyInitialization(this IOperation operation) => operation.Syntax.AncestorsAndSelf().Take(2)
        .Any(node => node.IsKind(Microsoft.CodeAnalysis.CSharp.SyntaxKind.CoalesceAssignmentExpression));

    /// <summary>Whether a symbol is in the namespace <c>System</c> or below it.</summary>
    public static bool IsOfDotNet(this ISymbol symbol)
    {
        var space = symbol.ContainingNamespace;
        while (space is { ContainingNamespace.IsGlobalNamespace: false })
        {
            space = space.ContainingNamespace;
        }

        return space is { Name: "System" };
    }

    /// <summary>Returns the type and then its base classes.</summary>
    public static IEnumerable<INamedTypeSymbol> WithBases(this ITypeSymbol? type)
    {
        for (var next = type as INamedTypeSymbol; next is not null; next = next.BaseType)
        {
            yield return next;
        }
    }

    /// <summary>Returns the type and then the types in which it is nested.</summary>
    public static IEnumerable<INamedTypeSymbol> WithContainers(this INamedTypeSymbol type)
    {
        for (var next = type; next is not null; next = next.ContainingType)
        {
            yield return next;
        }
    }

    public static IEnumerable<INamedTypeSymbol> WithSupertypes(this ITypeSymbol type) =>
        type.WithBases().Concat(type.AllInterfaces);

    /// <summary>Returns the element type of an array, or the type arguments of a type and its outer types.</summary>
    public static ImmutableArray<ITypeSymbol> Arguments(this ITypeSymbol? type) => type switch
    {
        IArrayTypeSymbol array => [array.ElementType],
        INamedTypeSymbol named => named.ContainingType.Arguments().AddRange(named.TypeArguments),
        _ => [],
    };

    /// <summary>Whether a method is the constructor whose parameters follow the name of its type.</summary>
    public static bool IsPrimaryConstructor(this ISymbol symbol) =>
        symbol is IMethodSymbol { MethodKind: MethodKind.Constructor }
        && symbol.Syntax().Any(syntax => syntax is Microsoft.CodeAnalysis.CSharp.Syntax.TypeDeclarationSyntax);

    /// <summary>Returns the local variable or parameter that an operation names.</summary>
    public static ISymbol? Variable(this IOperation? operation) => operation switch
    {
        ILocalReferenceOperation local => local.Local,
        IParameterReferenceOperation parameter => parameter.Parameter,
        _ => null,
    };

    public static IOperation WithoutConversions(this IOperation operation) =>
        operation is IConversionOperation { OperatorMethod: null } conversion
            ? conversion.Operand.WithoutConversions()
            : operation;
}
