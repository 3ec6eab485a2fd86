using Sampan.Analyzers.Code;

namespace Sampan.Analyzers;

/// <summary>
/// Reports the errors of one command or read. An error is shown in the code of that command or read, and names the
/// line of its cause. So suppressing it does not hide the errors of other commands that call the same method.
/// </summary>
/// <param name="subject">The command or read, as the start of a sentence.</param>
/// <param name="name">Where an error is shown if the command inherits the code that leads to its cause.</param>
/// <param name="ownCode">The declarations of the command or read.</param>
/// <param name="report">Receives the errors.</param>
internal sealed class Findings(
    string subject, Location name, ImmutableArray<SyntaxNode> ownCode, Action<Diagnostic> report)
{
    private readonly HashSet<(string Rule, Location Site)> _reported = [];

    public Findings(string subject, INamedTypeSymbol type, Action<Diagnostic> report)
        : this(subject, type.Locations[0], [.. type.Syntax()], report)
    {
    }

    public static string LineOf(SyntaxNode node)
    {
        var line = node.GetLocation().GetMappedLineSpan();
        return $"line {line.StartLinePosition.Line + 1} of {Path.GetFileName(line.Path)}";
    }

    /// <summary>Whether a node belongs to the command or read itself.</summary>
    public bool IsOwn(SyntaxNode node) =>
        ownCode.Any(own => own.SyntaxTree == node.SyntaxTree && own.Span.Contains(node.Span));

    /// <summary>Reports an error, unless its site already has that error.</summary>
    /// <param name="rule">The error.</param>
    /// <param name="site">The last code of the command or read on the way to the cause.</param>
    /// <param name="cause">The code that breaks the rule.</param>
    /// <param name="what">What the message says about the cause.</param>
    public void Add(DiagnosticDescriptor rule, SyntaxNode? site, SyntaxNode cause, string what)
    {
        var location = site?.GetLocation() ?? name;
        if (_reported.Add((rule.Id, location)))
        {
            var where = site == cause ? string.Empty : $" (in {LineOf(cause)})";
            report(Diagnostic.Create(rule, location, subject, what, where));
        }
    }
}
