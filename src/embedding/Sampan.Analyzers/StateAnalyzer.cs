using Microsoft.CodeAnalysis.Diagnostics;
using Sampan.Analyzers.Code;

namespace Sampan.Analyzers;

/// <summary>Fails the build of a command or a read that would make the replicas of a state wrong.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class StateAnalyzer : DiagnosticAnalyzer
{
    /// <inheritdoc/>
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        [Rules.Clock, Rules.Randomness, Rules.LateRefusal, Rules.ChangeInRead, Rules.Escape, Rules.FieldBesideDatabase];

    /// <inheritdoc/>
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        // A generated command, or a read in a Razor page, runs on the replicas like any other.
        context.ConfigureGeneratedCodeAnalysis(
            GeneratedCodeAnalysisFlags.Analyze | GeneratedCodeAnalysisFlags.ReportDiagnostics);
        context.RegisterCompilationStartAction(start =>
        {
            var code = new SourceCode(start.Compilation);
            start.RegisterSymbolAction(type => ApplyMethodCheck.Run(code, type), SymbolKind.NamedType);
            start.RegisterSymbolAction(type => ReadCheck.RunOnQuery(code, type), SymbolKind.NamedType);
            start.RegisterOperationAction(call => ReadCheck.RunOnCall(code, call), OperationKind.Invocation);
        });
    }
}
