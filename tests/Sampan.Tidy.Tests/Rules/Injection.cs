using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Rules;

/// <summary>
/// Dependency injection is limited to the code that runs in a .NET host. Other projects take plain arguments.
/// </summary>
internal sealed class Injection : Rule
{
    private static readonly string[] _names =
    [
        "IOptions", "IOptionsMonitor", "IOptionsSnapshot", "IServiceProvider", "IServiceCollection", "IConfiguration",
        "ActivatorUtilities",
    ];

    private static readonly string[] _hostFolders =
        ["src/embedding/Sampan.Hosting/", "src/rpc/", "src/services/", "src/server/"];

    /// <inheritdoc/>
    public override string Id => "injection";

    /// <inheritdoc/>
    public override IReadOnlyList<SyntaxKind> Kinds => [SyntaxKind.IdentifierName, SyntaxKind.GenericName];

    /// <inheritdoc/>
    public override bool Covers(SourceFile file) =>
        file.Project is not null && !_hostFolders.Any(folder => file.Path.StartsWith(folder, StringComparison.Ordinal));

    /// <inheritdoc/>
    public override void Visit(SyntaxNode node, SourceFile file, Report report)
    {
        var name = ((SimpleNameSyntax)node).Identifier.Text;
        if (_names.Contains(name, StringComparer.Ordinal))
        {
            report.Add(this, file, node, $"{name} outside a host: take plain arguments");
        }
    }
}
