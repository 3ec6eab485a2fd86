using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Rules;

/// <summary>
/// A namespace is the root namespace of the project and the folders below it, and covers the whole file. A folder with
/// a subject of its own may omit the project, as <c>Sampan.Base/Model</c> does with <c>Sampan.Model</c>. A folder that
/// begins with <c>Microsoft.</c> has extension methods that applications find in that namespace.
/// </summary>
internal sealed class NamespaceIsFolder : Rule
{
    /// <inheritdoc/>
    public override string Id => "namespace-is-folder";

    /// <inheritdoc/>
    public override IReadOnlyList<SyntaxKind> Kinds =>
        [SyntaxKind.FileScopedNamespaceDeclaration, SyntaxKind.NamespaceDeclaration];

    /// <inheritdoc/>
    public override bool Covers(SourceFile file) => file.Area is "src" or "tests" or "samples" or "bench";

    /// <inheritdoc/>
    public override void Visit(SyntaxNode node, SourceFile file, Report report)
    {
        var declared = ((BaseNamespaceDeclarationSyntax)node).Name.ToString();
        var expected = ExpectedIn(file);
        if (declared != expected && declared != $"Sampan.{file.Folder}")
        {
            report.Add(this, file, node, $"namespace {declared} in folder {expected}");
        }
        else if (node is NamespaceDeclarationSyntax)
        {
            report.Add(this, file, node, "a namespace covers the whole file: end it with a semicolon");
        }
    }

    private static string ExpectedIn(SourceFile file)
    {
        if (file.Folder.StartsWith("Microsoft.", StringComparison.Ordinal))
        {
            return file.Folder;
        }

        var root = file.Project?.RootNamespace ?? file.ProjectName;
        return file.Folder.Length == 0 ? root : $"{root}.{file.Folder}";
    }
}
