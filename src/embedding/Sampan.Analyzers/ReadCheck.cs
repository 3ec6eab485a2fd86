using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Sampan.Analyzers.Code;
using Sampan.Analyzers.Flow;

namespace Sampan.Analyzers;

/// <summary>Checks queries, and the functions that are passed to the read methods of a group.</summary>
internal static class ReadCheck
{
    public static void RunOnQuery(SourceCode code, SymbolAnalysisContext context)
    {
        var type = (INamedTypeSymbol)context.Symbol;
        foreach (var (read, state) in code.ImplementationsOf(type, "IQuery", "Read"))
        {
            var findings = new Findings($"The query {type.Name}", type, context.ReportDiagnostic);
            new Analysis(code, PurposeFor(code, state), findings, context.CancellationToken)
                .Run(read, Value.Outside with { Type = type }, code.Members.ValueOf(state));
        }
    }

    public static void RunOnCall(SourceCode code, OperationAnalysisContext context)
    {
        foreach (var argument in ((IInvocationOperation)context.Operation).Arguments)
        {
            if (argument.Parameter is not { Type: INamedTypeSymbol { Name: "Func", TypeArguments: [var state, _] } }
                || !IsRead(code, argument.Parameter, followsCalls: true)
                || FunctionOf(code, argument.Value, context) is not { } read)
            {
                continue;
            }

            var findings = new Findings(
                "This read", argument.Syntax.GetLocation(), [read.Syntax], context.ReportDiagnostic);
            if (read.Operations.OfType<IAwaitOperation>().FirstOrDefault() is { Syntax: var wait })
            {
                findings.Add(Rules.Escape, findings.IsOwn(wait) ? wait : null, wait, "a function that awaits");
            }

            new Analysis(code, PurposeFor(code, state), findings, context.CancellationToken)
                .Run(read, Value.Outside, code.Members.ValueOf(state));
        }
    }

    private static Purpose PurposeFor(SourceCode code, ITypeSymbol state) =>
        code.IsDurable(state) ? Purpose.ReadOnDisk : Purpose.ReadInMemory;

    // A method of the application counts too if it passes the function on, such as a repository's own Read.
    private static bool IsRead(SourceCode code, IParameterSymbol parameter, bool followsCalls)
    {
        if (parameter.ContainingSymbol is not IMethodSymbol method)
        {
            return false;
        }

        if (method.Name is "ReadAsync" or "WatchAsync" && method.ContainingType.IsOfSampan())
        {
            return parameter.OriginalDefinition.Type is INamedTypeSymbol
            {
                Name: "Func", TypeArguments: [ITypeParameterSymbol { DeclaringType: not null }, _],
            };
        }

        if (!followsCalls || !method.DeclaringSyntaxReferences.Any(NamesRead))
        {
            return false;
        }

        var arguments = code.FunctionOf(method)?.Operations.OfType<IArgumentOperation>() ?? [];
        return arguments.Any(argument =>
            argument is { Value: IParameterReferenceOperation passed, Parameter: { } next }
            && passed.Parameter.IsSame(parameter.OriginalDefinition)
            && IsRead(code, next, followsCalls: false));
    }

    // This test of the syntax avoids a control flow graph for each method that has a function as its parameter.
    private static bool NamesRead(SyntaxReference method) =>
        method.GetSyntax().DescendantTokens().Any(token => token.ValueText is "ReadAsync" or "WatchAsync");

    private static Function? FunctionOf(SourceCode code, IOperation? value, OperationAnalysisContext context)
    {
        switch (value)
        {
            case IDelegateCreationOperation creation:
                return FunctionOf(code, creation.Target, context);
            case IConversionOperation conversion:
                return FunctionOf(code, conversion.Operand, context);
            case IAnonymousFunctionOperation lambda:
                return code.FindNested(context.GetControlFlowGraph(), lambda.Syntax);
            case IMethodReferenceOperation { Method.MethodKind: MethodKind.LocalFunction } local:
                return code.FindNested(context.GetControlFlowGraph(), local.Method.Syntax().Single());
            case IMethodReferenceOperation { Method: { IsExtensionMethod: true }, Instance: not null }:
                return null;
            case IMethodReferenceOperation method:
                return code.FunctionOf(method.Method);
            case ILocalReferenceOperation variable
                when variable.Local.Syntax().FirstOrDefault() is VariableDeclaratorSyntax { Initializer: { } start }:
                var initializer = variable.SemanticModel?.GetOperation(start, context.CancellationToken);
                var first = (initializer as IVariableInitializerOperation)?.Value;
                return first is ILocalReferenceOperation ? null : FunctionOf(code, first, context);
            default:
                return null;
        }
    }
}
