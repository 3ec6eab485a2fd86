using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Rules;

/// <summary>No type is called a manager, helper, util, impl, data or info, because these words say nothing.</summary>
internal sealed class TypeNames : Rule
{
    private static readonly HashSet<string> _empty = new(StringComparer.Ordinal)
    {
        "Manager", "Helper", "Helpers", "Util", "Utils", "Utility", "Utilities", "Impl", "Data", "Info",
    };

    /// <inheritdoc/>
    public override string Id => "type-names";

    /// <inheritdoc/>
    public override IReadOnlyList<SyntaxKind> Kinds => TypeName.Kinds;

    /// <inheritdoc/>
    public override void Visit(SyntaxNode node, SourceFile file, Report report)
    {
        var words = TypeName.Words(TypeName.Of(node));
        if (words.Count > 0 && _empty.Contains(words[^1]))
        {
            report.Add(this, file, node, $"{words[^1]} says nothing: name what the type is");
        }
    }
}
