using Microsoft.CodeAnalysis.Diagnostics;
using Sampan.Analyzers.Code;
using Sampan.Analyzers.Flow;

namespace Sampan.Analyzers;

/// <summary>Checks the <c>Apply</c> methods of a type.</summary>
internal static class ApplyMethodCheck
{
    public static void Run(SourceCode code, SymbolAnalysisContext context)
    {
        var type = (INamedTypeSymbol)context.Symbol;
        foreach (var (apply, state) in code.ImplementationsOf(type, "ICommand", "Apply"))
        {
            var findings = new Findings($"The command {type.Name}", type, context.ReportDiagnostic);
            var command = new Value { Type = type };
            CheckInitialValues(code, state, context);

            // This analysis ignores the state and the conditions, so it is fast, and most commands need no other.
            var first = new Analysis(code, Purpose.Determinism, findings, context.CancellationToken);
            var canRefuse = first.Run(apply, command, Value.Unknown).Refusals.Count > 0;
            if (state.IsReadyState())
            {
                new Analysis(code, Purpose.Fields, findings, context.CancellationToken)
                    .Run(apply, command, code.Members.ValueOf(state));
            }

            if (!canRefuse || code.IsDurable(state))
            {
                continue;
            }

            var second = new Analysis(code, Purpose.Refusals, findings, context.CancellationToken);
            foreach (var refusal in second.Run(apply, command, code.Members.ValueOf(state)).Refusals)
            {
                if (refusal.State is { Change: { } change, IsInDoubt: false })
                {
                    findings.Add(Rules.LateRefusal, refusal.Site, refusal.Throw, Findings.LineOf(change));
                }
            }
        }
    }

    // Each store creates the first state itself.
    private static void CheckInitialValues(SourceCode code, ITypeSymbol state, SymbolAnalysisContext context)
    {
        if (state is not INamedTypeSymbol { DeclaringSyntaxReferences.IsEmpty: false } type
            || !code.TryClaim(type) || code.IsDurable(type))
        {
            return;
        }

        var findings = new Findings($"The state {type.Name}", type, context.ReportDiagnostic);
        var starts = type.GetMembers().Where(member => member is { IsStatic: false, IsImplicitlyDeclared: false }
            && member is IFieldSymbol or IPropertySymbol && code.Members.IsStored(member));
        foreach (var initializer in starts.Select(code.FunctionOf).OfType<Function>())
        {
            new Analysis(code, Purpose.Determinism, findings, context.CancellationToken)
                .Run(initializer, new Value { Type = type }, Value.Unknown);
        }
    }
}
