using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Analyzers.Code;

namespace Sampan.Analyzers.Generation;

/// <summary>A property without code, whose value is one token of JSON.</summary>
/// <param name="Name">Its name in C#.</param>
/// <param name="Type">Its type, as generated code writes it.</param>
/// <param name="Parameter">Its position among the parameters of the constructor; -1 if it is set afterward.</param>
internal sealed record PlainProperty(string Name, string Type, int Parameter)
{
    /// <summary>Describes a property; null if it needs the serializer.</summary>
    public static PlainProperty? Find(IPropertySymbol property, int parameter) =>
        HasNoCode(property) && IsPlain(property.Type, property.ContainingAssembly)
            ? new(property.Name, property.Type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat), parameter)
            : null;

    private static bool HasNoCode(IPropertySymbol property) =>
        property is { IsPartialDefinition: false, IsExtern: false } && property.Syntax().All(syntax => syntax switch
        {
            PropertyDeclarationSyntax { AccessorList.Accessors: var accessors } =>
                accessors.All(accessor => accessor is { Body: null, ExpressionBody: null }),
            _ => syntax is ParameterSyntax,
        });

    private static bool IsPlain(ITypeSymbol type, IAssemblySymbol owner) => type switch
    {
        IArrayTypeSymbol array => array is { IsSZArray: true, ElementType.SpecialType: SpecialType.System_Byte },
        INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } nullable =>
            IsPlain(nullable.TypeArguments[0], owner),
        INamedTypeSymbol { TypeKind: TypeKind.Enum } named => named.ContainingAssembly.IsSame(owner) && CanName(named),
        _ => IsPrimitive(type) || IsSimpleStruct(type),
    };

    // The range has the Boolean, the character, all numbers, and the string.
    private static bool IsPrimitive(ITypeSymbol type) =>
        type.SpecialType is >= SpecialType.System_Boolean and <= SpecialType.System_String;

    private static bool IsSimpleStruct(ITypeSymbol type) =>
        type.ToDisplayString() is "System.Guid" or "System.DateTime" or "System.DateTimeOffset" or "System.TimeSpan"
            or "System.DateOnly" or "System.TimeOnly"
        && type.ContainingAssembly.IsSame(type.BaseType?.ContainingAssembly);

    // An accessor can stand for a class that it cannot name, but not for an enum.
    private static bool CanName(INamedTypeSymbol type) => type.WithContainers().All(one =>
        one is { IsFileLocal: false, Arity: 0 }
        && one.DeclaredAccessibility is Accessibility.Public or Accessibility.Internal
        && !one.GetAttributes().Any(attribute => attribute.AttributeClass?.Name is "ObsoleteAttribute"));
}
