using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Rules;

/// <summary>
/// Log events are declared with <c>[LoggerMessage]</c> in files named <c>Log.cs</c>. The event ID is a unique literal,
/// because operators filter by it.
/// </summary>
internal sealed class LogEvents : Rule
{
    private readonly Dictionary<int, string> _seen = [];

    /// <inheritdoc/>
    public override string Id => "log-events";

    /// <inheritdoc/>
    public override IReadOnlyList<SyntaxKind> Kinds => [SyntaxKind.Attribute];

    /// <inheritdoc/>
    public override bool Covers(SourceFile file) => file.Project is not null;

    /// <inheritdoc/>
    public override void Visit(SyntaxNode node, SourceFile file, Report report)
    {
        var attribute = (AttributeSyntax)node;
        if (attribute.Name.ToString() is not ("LoggerMessage" or "LoggerMessageAttribute"))
        {
            return;
        }

        if (file.Stem != "Log")
        {
            report.Add(this, file, node, "a log event outside Log.cs");
        }

        var id = EventId(attribute);
        if (id is null)
        {
            report.Add(this, file, node, "a log event needs a literal EventId");
        }
        else if (!_seen.TryAdd(id.Value, Report.SymbolOf(node)))
        {
            report.Add(this, file, node, $"event {id} is already {_seen[id.Value]}");
        }
    }

    private static int? EventId(AttributeSyntax attribute)
    {
        foreach (var argument in attribute.ArgumentList?.Arguments ?? default)
        {
            var name = argument.NameEquals?.Name.Identifier.Text ?? argument.NameColon?.Name.Identifier.Text;
            if (argument.Expression is LiteralExpressionSyntax { Token.Value: int } literal
                && (name is null || name.Equals("eventId", StringComparison.OrdinalIgnoreCase)))
            {
                return int.Parse(literal.Token.ValueText, CultureInfo.InvariantCulture);
            }
        }

        return null;
    }
}
