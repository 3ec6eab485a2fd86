using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Sampan.Analyzers.Tests;

/// <summary>Purpose: the generator adds no error or warning to an application that compiles without it.</summary>
[Trait("Level", "Slow")]
public sealed class JsonGeneratorTests
{
    private const string Plain = """
        class Count : Sampan.ICommand<object, int>
        {
            public int Number { get; set; }
            public int Apply(object state, Sampan.CommandContext context) => 0;
        }
        """;

    private static readonly MetadataReference[] _references =
    [
        .. $"{AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")}".Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).StartsWith("System.", StringComparison.Ordinal))
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    [Theory]
    [InlineData("record @class(int @int, string? Members, int TypeName, int reader, int value) : I;", true)]
    [InlineData("class A { private record B(byte[] C) : I; protected class D : I; }", true)]
    [InlineData("partial record A(int B) : I; partial record A : J; interface J;", true)]
    [InlineData("class A : I { public required int Parameters { get; init; } }", true)]
    [InlineData("[System.Obsolete(\"\", true)] record A([property: System.Obsolete(\"\", true)] int B) : I;", true)]
    [InlineData("namespace @event { enum @new { A } record A(@new? B) : I; }", true)]
    [InlineData("namespace Sampan.Json { record GeneratedJson0(int A) : I; }", true)]
    [InlineData("[Experimental(\"X1\")] enum E { A } [Experimental(\"X1\")] record A(E B) : I;", true)]
    [InlineData("[System.Obsolete(\"\", true)] enum E { A } [System.Obsolete] record A(E B) : I;", false)]
    [InlineData("class A { enum E { A } record B(E C) : I; }", false)]
    [InlineData("file record A(int B) : I;", false)]
    [InlineData("record A<T>(int B) : I { record C(int D) : I; }", false)]
    [InlineData("record struct A(int B) : I; abstract record C : I; interface D : I;", false)]
    [InlineData("class A(in int b) : I { public int B { get; } = b; }", false)]
    [InlineData("namespace System { struct Guid; } record A(System.Guid B) : I;", false)]
    public void Unusual_commands_compile(string code, bool isGenerated)
    {
        var source = $$"""
            #pragma warning disable
            using System.Diagnostics.CodeAnalysis;
            interface I : Sampan.ICommand<object, int>
            {
                int Sampan.ICommand<object, int>.Apply(object state, Sampan.CommandContext context) => 0;
            }
            {{code}}
            """;
        Assert.Equal(isGenerated, Generate(source, CSharpParseOptions.Default));
    }

    [Theory]
    [InlineData(LanguageVersion.CSharp10, false)]
    [InlineData(LanguageVersion.CSharp11, true)]
    [InlineData(LanguageVersion.Preview, true)]
    public void Each_language_version_compiles(LanguageVersion version, bool isGenerated) =>
        Assert.Equal(isGenerated, Generate(Plain, new CSharpParseOptions(version)));

    [Fact]
    public void The_updated_rules_of_memory_safety_compile() => Assert.False(Generate(
        Plain, new CSharpParseOptions(LanguageVersion.Preview).WithFeatures([new("updated-memory-safety-rules", "")])));

    [Fact]
    public void A_reference_with_an_alias_compiles() => Assert.False(
        Generate($"extern alias raft; using Sampan = raft::Sampan; {Plain}", CSharpParseOptions.Default, "raft"));

    // Returns whether the generator has added code.
    private static bool Generate(string source, CSharpParseOptions syntax, string alias = "global")
    {
        var sampan = MetadataReference.CreateFromFile(typeof(CommandContext).Assembly.Location).WithAliases([alias]);
        var application = CSharpCompilation.Create(
            "Application",
            [CSharpSyntaxTree.ParseText(source, syntax, path: "Application.cs")],
            [.. _references, sampan],
            new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        var generator = Assert.IsAssignableFrom<IIncrementalGenerator>(
            Activator.CreateInstance("Sampan.Analyzers", "Sampan.Analyzers.Generation.JsonGenerator")?.Unwrap());
        CSharpGeneratorDriver.Create([generator.AsSourceGenerator()], parseOptions: syntax)
            .RunGeneratorsAndUpdateCompilation(application, out var complete, out var failures);

        var findings = failures.Concat(complete.Emit(Stream.Null).Diagnostics)
            .Where(one => one.Severity >= DiagnosticSeverity.Warning).ToList();
        Assert.True(findings.Count == 0, string.Join('\n', findings));
        return complete.SyntaxTrees.Count() > 1;
    }
}
