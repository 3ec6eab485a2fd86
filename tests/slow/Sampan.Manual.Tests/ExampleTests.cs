using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Sampan.TestSupport;

namespace Sampan.Manual.Tests;

/// <summary>
/// Purpose: each C# example of the README and the manual compiles against the public API. A whole program must stand
/// alone. A fragment can also use the namespaces, variables and types of Application.txt.
/// </summary>
public sealed partial class ExampleTests
{
    private const string WebUsings = """
        global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq;
        global using System.Net.Http; global using System.Net.Http.Json; global using System.Threading;
        global using System.Threading.Tasks; global using Microsoft.AspNetCore.Builder;
        global using Microsoft.AspNetCore.Hosting; global using Microsoft.AspNetCore.Http;
        global using Microsoft.AspNetCore.Routing; global using Microsoft.Extensions.Configuration;
        global using Microsoft.Extensions.DependencyInjection; global using Microsoft.Extensions.Hosting;
        global using Microsoft.Extensions.Logging; global using Aspire.Hosting;
        """;

    private static readonly CSharpParseOptions _options =
        CSharpParseOptions.Default.WithFeatures([new("FileBasedProgram", "true")]);

    private static readonly SyntaxTree[] _application =
        [Read("tests/slow/Sampan.Manual.Tests/Application.txt"), Read("samples/SimulatedMachine/CacheMachine.cs")];

    // The package Sampan adds this directive to the projects that embed a store.
    private static readonly SyntaxTree _embeddedUsings = Parse("global using Sampan;");

    private static readonly CSharpCompilation _empty = CSharpCompilation.Create(
        "Example",
        [Parse(WebUsings)],
        $"{AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")}".Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path)),
        new(OutputKind.ConsoleApplication, concurrentBuild: false));

    [Fact]
    public void The_examples_compile()
    {
        var pages = Directory.GetFiles(Path.Combine(RepositoryRoot.Path, "docs"), "*.md", SearchOption.AllDirectories)
            .Append(Path.Combine(RepositoryRoot.Path, "README.md"))
            .Select(path => (Name: Path.GetRelativePath(RepositoryRoot.Path, path), Text: File.ReadAllText(path)))
            .ToList();
        Assert.InRange(pages.Sum(page => Example().Count(page.Text)), 50, int.MaxValue);
        var errors = pages.SelectMany(page => FindErrors(page.Name, page.Text)).ToList();
        Assert.True(errors.Count == 0, string.Join('\n', errors));
    }

    // A member of an unknown type would hide the errors of the examples that use it.
    [Fact]
    public void The_application_compiles() => Assert.DoesNotContain(
        _empty.AddSyntaxTrees(_application).GetSemanticModel(_application[0]).GetDiagnostics(),
        finding => finding.Severity == DiagnosticSeverity.Error);

    [Theory]
    [InlineData("await store.PutAsync(\"a\");", "CS1501")]
    [InlineData("builder.AddSampanServices(name);", "CS0103")]
    [InlineData("WebApplication.CreateBuilder(args).Services.AddSingleton<ClusterAlarms>();", "CS0246")]
    public void A_wrong_example_is_reported_with_its_line(string code, string error) => Assert.Matches(
        $@"^a\.md\(4,\d+\): error {error}", Assert.Single(FindErrors("a.md", $"Text\n\n```csharp\n{code}\n```\n")));

    private static IEnumerable<string> FindErrors(string name, string page) => Example().Matches(page)
        .Select(match => match.Groups["code"])
        .SelectMany(code => Compile(name, page.AsSpan(0, code.Index).Count('\n'), code.Value))
        .Where(finding => finding.Severity == DiagnosticSeverity.Error)
        .Select(finding => CSharpDiagnosticFormatter.Instance.Format(finding, CultureInfo.InvariantCulture));

    private static Diagnostic[] Compile(string name, int linesBefore, string code)
    {
        var example = Parse(
            new string('\n', linesBefore) + (Method().IsMatch(code) ? $"class Owner {{ {code} }}" : code), name);
        SyntaxTree[] context = !code.Contains(".CreateBuilder(args)", StringComparison.Ordinal) ? _application
            : code.Contains(".AddSampan(", StringComparison.Ordinal) ? [_embeddedUsings]
            : [];
        return [.. _empty.AddSyntaxTrees([example, .. context]).GetSemanticModel(example).GetDiagnostics()];
    }

    private static SyntaxTree Read(string path) => Parse(File.ReadAllText(Path.Combine(RepositoryRoot.Path, path)));

    private static SyntaxTree Parse(string code, string name = "") => CSharpSyntaxTree.ParseText(code, _options, name);

    [GeneratedRegex(@"```(csharp|cs)\r?\n(?<code>.*?)```", RegexOptions.Singleline | RegexOptions.ExplicitCapture, -1)]
    private static partial Regex Example();

    [GeneratedRegex(@"\A(\[Fact\]|public async )", RegexOptions.ExplicitCapture, -1)]
    private static partial Regex Method();
}
