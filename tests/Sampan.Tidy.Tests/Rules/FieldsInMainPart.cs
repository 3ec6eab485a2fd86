using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Rules;

/// <summary>All fields of a partial type are in the file named after it, so that one place lists its state.</summary>
internal sealed class FieldsInMainPart : Rule
{
    private readonly SortedDictionary<string, List<(SourceFile File, TypeDeclarationSyntax Syntax)>> _types =
        new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public override string Id => "fields-in-main-part";

    /// <inheritdoc/>
    public override IReadOnlyList<SyntaxKind> Kinds =>
    [
        SyntaxKind.ClassDeclaration, SyntaxKind.StructDeclaration, SyntaxKind.RecordDeclaration,
        SyntaxKind.RecordStructDeclaration, SyntaxKind.InterfaceDeclaration,
    ];

    /// <inheritdoc/>
    public override void Visit(SyntaxNode node, SourceFile file, Report report)
    {
        var type = (TypeDeclarationSyntax)node;
        var names = node.Ancestors().OfType<BaseNamespaceDeclarationSyntax>().Select(space => space.Name.ToString());
        var key = $"{file.ProjectName}:{string.Join('.', names)}.{Report.SymbolOf(node)}`{type.Arity}";
        if (!_types.TryGetValue(key, out var parts))
        {
            _types[key] = parts = [];
        }

        parts.Add((file, type));
    }

    /// <inheritdoc/>
    public override void Finish(Report report)
    {
        foreach (var parts in _types.Values)
        {
            var main = parts.FirstOrDefault(part => part.File.Stem == part.Syntax.Identifier.Text, parts[0]);
            foreach (var (file, syntax) in parts.Where(part => part.Syntax != main.Syntax))
            {
                var fields = syntax.Members.OfType<FieldDeclarationSyntax>();
                foreach (var field in fields.Where(field => !field.Modifiers.Any(SyntaxKind.ConstKeyword)))
                {
                    report.Add(this, file, field, $"a field outside {main.File.Stem}.cs: move it there");
                }
            }
        }
    }
}
