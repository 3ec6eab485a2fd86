using System.Collections.Immutable;
using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Sampan.TestSupport;

namespace Sampan.Analyzers.Tests;

/// <summary>
/// Purpose: the analyzer reports exactly the lines that end with the ID of a rule, and accepts all other lines. In the
/// files of <c>cases</c>, a line that starts with <c>do</c> is the body of a command.
/// </summary>
[Trait("Level", "Slow")]
public sealed class StateAnalyzerTests
{
    private const string Marker = "// SAMPAN";

    private static readonly CSharpCompilation _empty = CSharpCompilation.Create(
        "Application",
        [CSharpSyntaxTree.ParseText(ReadCases("state"), path: "State.cs")],
        $"{AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")}".Split(Path.PathSeparator)
            .Where(path => !path.Contains("Tests.dll", StringComparison.Ordinal))
            .Select(path => MetadataReference.CreateFromFile(path)),
        new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Annotations));

    [Theory]
    [InlineData("determinism")]
    [InlineData("refusals")]
    [InlineData("reads")]
    [InlineData("fields")]
    public Task The_marked_lines_are_reported(string name) => CheckAsync(ReadCases(name));

    [Fact]
    public async Task The_examples_of_the_manual_have_the_errors_that_they_name()
    {
        var page = await File.ReadAllTextAsync(Path.Combine(RepositoryRoot.Path, "docs/develop/analyzer.md"));
        var examples = page.Split("```csharp\n").Skip(1).Select(rest => rest.Split("```")[0]).ToList();
        Assert.NotEmpty(examples);
        foreach (var example in examples)
        {
            var isFragment = !example.Contains("record ", StringComparison.Ordinal);
            var method = $"class A {{ async Task B(Group<Counter> counter) {{ {example} }} }}";
            await CheckAsync(isFragment ? method : example);
        }
    }

    [Theory]
    [InlineData(
        "do { _ = new Stamp(); }\nclass Stamp { DateTime _at = DateTime.Now; }",
        "The command Line1 reads a clock with DateTime.Now (in line 2 of Cases.cs), so each store would get a "
        + "different time. Use context.Time, and pass it to the code that needs it.")]
    [InlineData(
        "do { s.Sum++; s.Get(To); }",
        "The command Line1 can throw a CommandException (in line 34 of State.cs) after it has changed the state in "
        + "line 1 of Cases.cs, and that change would stay. Check all conditions before the first change.")]
    [InlineData(
        "record Pop : IQuery<Bank, Account> { public Account Read(Bank state) => state.Queue.Dequeue(); }",
        "The query Pop changes the state with 'state.Queue.Dequeue', but only on the store that runs it. Make the "
        + "change in a command, or change a copy. If the member is only a cache, mark it with [JsonIgnore].")]
    public async Task An_error_names_its_cause_and_the_remedy(string code, string message)
    {
        var error = Assert.Single(await AnalyzeAsync(_empty, code));
        Assert.Equal(DiagnosticSeverity.Error, error.Severity);
        Assert.Equal(message, error.GetMessage(CultureInfo.InvariantCulture));
    }

    [Fact]
    public async Task A_state_of_another_project_is_followed_through_its_properties()
    {
        using var library = new MemoryStream();
        const string State = """
            public class Shop
            {
                public System.Collections.Generic.List<int> Orders { get; } = [];
                public System.Collections.Generic.List<int> Copy => [.. Orders];
                public int Sum { get; set; }
            }
            """;
        Assert.True(_empty.WithAssemblyName("Library").RemoveAllSyntaxTrees()
            .AddSyntaxTrees(CSharpSyntaxTree.ParseText(State)).Emit(library).Success);

        await CheckAsync(
            """
            record A : IQuery<Shop, int> { public int Read(Shop shop) => shop.Sum++; } // SAMPAN004
            record B : IQuery<Shop, bool> { public bool Read(Shop shop) => shop.Orders.Remove(1); } // SAMPAN004
            record C : IQuery<Shop, bool> { public bool Read(Shop shop) => shop.Copy.Remove(1); }
            """,
            _empty.AddReferences(MetadataReference.CreateFromImage(library.ToArray())));
    }

    [Fact]
    public Task Top_level_statements_are_checked() => CheckAsync(
        """
        Group<Bank> bank = null;
        Account kept;
        await bank.ReadAsync(state => kept = state.Main); // SAMPAN005
        await bank.ReadAsync(state => Reset(state)); // SAMPAN004
        static long Reset(Bank state) => state.Sum = 0;
        """,
        _empty.WithOptions(_empty.Options.WithOutputKind(OutputKind.ConsoleApplication)));

    // An editor runs the analyzer while the code is incomplete.
    [Fact]
    public async Task Code_with_errors_is_analyzed()
    {
        var tree = CSharpSyntaxTree.ParseText(Command("A", "{ s.Sum = DateTime.Now.Ticks; s.Get(,).X++; throw; }"));
        var errors = await _empty.AddSyntaxTrees(tree).WithAnalyzers([CreateAnalyzer()]).GetAnalyzerDiagnosticsAsync();
        Assert.Equal(["SAMPAN001"], errors.Select(error => error.Id));
    }

    // Each method calls the next one twice, so there are 2^60 paths.
    [Fact]
    public Task The_analysis_of_huge_or_endless_code_ends() => CheckAsync(
        $$"""
        do { Deep.M0(s, Amount); if (Force) throw No; s.Sum = DateTime.Now.Ticks; } // SAMPAN001
        do { s.Sum = {{string.Join(" + ", Enumerable.Repeat("Amount", 2000))}}; }
        do { object o = s; Func<object> f = () => o; while (Force) { o = (o, s); var g = f; f = () => g; } throw No; }
        class Deep
        {
            {{string.Concat(Enumerable.Range(0, 60).Select(i =>
                $"public static void M{i}(Bank s, int n) {{ M{i + 1}(s, n + P{i}); M{i + 1}(s, n); }}"
                + $"static int P{i};"))}}
            static void M60(Bank s, int n) => M0(s, n);
        }
        """);

    // InternalsVisibleTo would also show the analyzer's own System.Index to all tests of this project.
    private static DiagnosticAnalyzer CreateAnalyzer() => Assert.IsAssignableFrom<DiagnosticAnalyzer>(
        Activator.CreateInstance("Sampan.Analyzers", "Sampan.Analyzers.StateAnalyzer")?.Unwrap());

    private static string ReadCases(string name) =>
        File.ReadAllText(Path.Combine(RepositoryRoot.Path, $"tests/embedding/Sampan.Analyzers.Tests/cases/{name}.txt"));

    private static async Task CheckAsync(string code, CSharpCompilation? context = null)
    {
        var lines = code.Split('\n');
        var expected = lines.Index().Where(line => line.Item.Contains(Marker, StringComparison.Ordinal))
            .Select(line => $"SAMPAN{line.Item.Split(Marker)[1][..3]} in {line.Index + 1}: {line.Item}").ToList();
        var actual = (await AnalyzeAsync(context ?? _empty, code))
            .Select(error => (error.Id, error.Location.GetLineSpan().StartLinePosition.Line))
            .Select(error => $"{error.Id} in {error.Line + 1}: {lines[error.Line]}").ToList();

        var differences = expected.Except(actual).Select(line => $"missing {line}")
            .Concat(actual.Except(expected).Select(line => $"unexpected {line}")).ToList();
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static async Task<ImmutableArray<Diagnostic>> AnalyzeAsync(CSharpCompilation context, string code)
    {
        var lines = code.Split('\n').Select((line, index) => line.StartsWith("do ", StringComparison.Ordinal)
            ? Command($"Line{index + 1}", line["do ".Length..].Split(Marker)[0])
            : line);
        var tree = CSharpSyntaxTree.ParseText(string.Join('\n', lines), path: "Cases.cs");
        var all = await context.AddSyntaxTrees(tree).WithAnalyzers([CreateAnalyzer()]).GetAllDiagnosticsAsync();

        // AD0001 is an exception of the analyzer.
        var own = all.ToLookup(one => one.Id.StartsWith("SAMPAN", StringComparison.Ordinal));
        var failures = own[false].Where(one => one.Severity == DiagnosticSeverity.Error || one.Id == "AD0001").ToList();
        Assert.True(failures.Count == 0, string.Join('\n', failures));
        return [.. own[true]];
    }

    private static string Command(string name, string body) =>
        $"class {name} : Case {{ protected override void Run(Bank s, CommandContext context) {body} }}";
}
