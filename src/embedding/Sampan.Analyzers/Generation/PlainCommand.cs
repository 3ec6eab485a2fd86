using Sampan.Analyzers.Code;

namespace Sampan.Analyzers.Generation;

/// <summary>
/// A command that generated code can take apart and create. It only predicts what the serializer does: at run time,
/// Sampan compares it with the serializer's description, and ignores the code after any difference.
/// </summary>
/// <param name="TypeName">Its name for reflection.</param>
/// <param name="Properties">The properties that JSON restores.</param>
internal sealed record PlainCommand(string TypeName, ImmutableArray<PlainProperty> Properties)
{
    /// <summary>Describes a type; null if it is no command, or needs the serializer.</summary>
    public static PlainCommand? Find(INamedTypeSymbol type)
    {
        if (!IsCommand(type) || FindConstructor(type) is not { } constructor)
        {
            return null;
        }

        var parameters = constructor.Parameters.ToList();
        var properties = ImmutableArray.CreateBuilder<PlainProperty>();
        foreach (var property in type.GetMembers().OfType<IPropertySymbol>().Where(IsVisible))
        {
            var position = parameters.FindIndex(parameter => Fits(parameter, property));
            if (position < 0 && property.SetMethod is null)
            {
                // It is computed from the others.
                continue;
            }

            if (PlainProperty.Find(property, position) is not { } plain)
            {
                return null;
            }

            properties.Add(plain);
        }

        var bound = properties.Select(property => property.Parameter).Where(position => position >= 0);
        return bound.OrderBy(position => position).SequenceEqual(Enumerable.Range(0, parameters.Count))
            ? new PlainCommand(NameOf(type), properties.ToImmutable())
            : null;
    }

    /// <summary>Compares the contents, so that the compiler keeps the code while other files change.</summary>
    public bool Equals(PlainCommand? other) => other is not null
        && string.Equals(TypeName, other.TypeName, StringComparison.Ordinal)
        && Properties.SequenceEqual(other.Properties);

    /// <inheritdoc/>
    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(TypeName);

    private static bool IsCommand(INamedTypeSymbol type) => type is { TypeKind: TypeKind.Class, IsAbstract: false }
        && type.WithContainers().All(one => one is { Arity: 0, IsFileLocal: false })
        && type.AllInterfaces.Any(one => one.Name is "ICommand" && one.IsOfSampan());

    private static IMethodSymbol? FindConstructor(INamedTypeSymbol type)
    {
        var all = type.InstanceConstructors;
        var visible = all.Where(one => one.DeclaredAccessibility == Accessibility.Public).ToList();
        return all.FirstOrDefault(one => Has(one, "JsonConstructorAttribute"))
            ?? visible.Find(one => one.Parameters.IsEmpty)
            ?? (visible.Count == 1 ? visible[0] : null);
    }

    private static bool IsVisible(IPropertySymbol property) =>
        property is { IsStatic: false, IsIndexer: false, GetMethod.DeclaredAccessibility: Accessibility.Public }
        && !Has(property, "JsonIgnoreAttribute");

    private static bool Fits(IParameterSymbol parameter, IPropertySymbol property) =>
        parameter.RefKind == RefKind.None && parameter.Type.IsSame(property.Type)
        && string.Equals(parameter.Name, property.Name, StringComparison.OrdinalIgnoreCase);

    private static bool Has(ISymbol symbol, string attribute) => symbol.GetAttributes()
        .Any(one => string.Equals(one.AttributeClass?.Name, attribute, StringComparison.Ordinal));

    private static string NameOf(ISymbol symbol) => symbol.ContainingSymbol switch
    {
        INamedTypeSymbol outer => $"{NameOf(outer)}+{symbol.MetadataName}",
        INamespaceSymbol { IsGlobalNamespace: false } space => $"{NameOf(space)}.{symbol.MetadataName}",
        _ => symbol.MetadataName,
    };
}
