using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Sampan.Analyzers.Generation;

/// <summary>Writes the code with which a command becomes JSON, and JSON a command, without the serializer.</summary>
[Generator(LanguageNames.CSharp)]
internal sealed class JsonGenerator : IIncrementalGenerator
{
    /// <inheritdoc/>
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var commands = context.SyntaxProvider.CreateSyntaxProvider(
            static (node, _) => node is TypeDeclarationSyntax { BaseList: not null },
            static (found, cancellation) =>
                found.SemanticModel.GetDeclaredSymbol(found.Node, cancellation) is INamedTypeSymbol type
                    ? PlainCommand.Find(type)
                    : null);
        var compiles = context.CompilationProvider.Select(static (compilation, _) => CanCompileCode(compilation));
        context.RegisterImplementationSourceOutput(commands.Collect().Combine(compiles), static (output, input) =>
        {
            // Each part of a partial type can have a list of bases.
            var all = input.Left.OfType<PlainCommand>().Distinct().ToList();
            if (input.Right && all.Count > 0)
            {
                output.AddSource("SampanJson.g.cs", CommandSource.Of(all));
            }
        });
    }

    // The code has file-local types and extern methods. Later rules of memory safety forbid those without a modifier.
    private static bool CanCompileCode(Compilation compilation)
    {
#pragma warning disable RSEXPERIMENTAL006 // The version of the compiler is fixed in the project file.
        var hasFirstRules = compilation.SourceModule.MemorySafetyRulesVersion == MemorySafetyRulesVersion.Version1;
#pragma warning restore RSEXPERIMENTAL006

        // The global namespace lacks the references that have an alias.
        var seesSampan = compilation.GlobalNamespace.GetMembers("Sampan")
            .SelectMany(space => space.GetMembers("Json")).OfType<INamespaceSymbol>()
            .SelectMany(space => space.GetTypeMembers("GeneratedJsonAttribute")).Count() == 1;
        return compilation is CSharpCompilation { LanguageVersion: >= LanguageVersion.CSharp11 }
            && hasFirstRules && seesSampan;
    }
}
