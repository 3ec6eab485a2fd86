using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Rules;

/// <summary>
/// LINQ copies a collection by reading its size first, so it throws if a concurrent dictionary grows meanwhile. The
/// dictionary's own <c>ToArray</c> is safe.
/// </summary>
internal sealed class ConcurrentCopies : Rule
{
    /// <inheritdoc/>
    public override string Id => "concurrent-copies";

    /// <inheritdoc/>
    public override IReadOnlyList<SyntaxKind> Kinds => [SyntaxKind.SimpleMemberAccessExpression];

    /// <inheritdoc/>
    public override bool Covers(SourceFile file) => file.Area is "src" or "samples";

    /// <inheritdoc/>
    public override void Visit(SyntaxNode node, SourceFile file, Report report)
    {
        if (node is MemberAccessExpressionSyntax
            {
                Expression: IdentifierNameSyntax name,
                Name.Identifier.Text: "OrderBy" or "OrderByDescending" or "Order" or "Reverse" or "ToList",
            }
            && node.SyntaxTree.GetRoot().DescendantNodes().OfType<VariableDeclarationSyntax>().Any(
                declared => declared.Type is GenericNameSyntax { Identifier.Text: "ConcurrentDictionary" }
                    && declared.Variables.Any(variable =>
                        string.Equals(variable.Identifier.Text, name.Identifier.Text, StringComparison.Ordinal))))
        {
            report.Add(this, file, node, "a copy of a concurrent dictionary without its ToArray");
        }
    }
}
