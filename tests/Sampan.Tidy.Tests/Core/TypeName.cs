using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Sampan.Tidy.Tests.Core;

/// <summary>The names of declared types.</summary>
internal static partial class TypeName
{
    /// <summary>The kinds of node that declare a type.</summary>
    public static IReadOnlyList<SyntaxKind> Kinds { get; } =
    [
        SyntaxKind.ClassDeclaration, SyntaxKind.StructDeclaration, SyntaxKind.RecordDeclaration,
        SyntaxKind.RecordStructDeclaration, SyntaxKind.InterfaceDeclaration, SyntaxKind.EnumDeclaration,
        SyntaxKind.DelegateDeclaration,
    ];

    /// <summary>The name of a declared type.</summary>
    public static string Of(SyntaxNode node) => node is DelegateDeclarationSyntax declaration
        ? declaration.Identifier.Text
        : ((BaseTypeDeclarationSyntax)node).Identifier.Text;

    /// <summary>The words of a name: <c>IMvccReader</c> has I, Mvcc and Reader.</summary>
    public static IReadOnlyList<string> Words(string name) => [.. Word().Matches(name).Select(match => match.Value)];

    [GeneratedRegex("[A-Z][a-z0-9]+|[A-Z]+(?![a-z])", RegexOptions.CultureInvariant, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Word();
}
