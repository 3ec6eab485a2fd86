using System.Collections.Concurrent;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Sampan.Analyzers.Code;

/// <summary>Finds the code of one compilation that a call runs. All analyses share it, on any thread.</summary>
internal sealed class SourceCode(Compilation compilation)
{
    private readonly ConcurrentDictionary<ISymbol, bool> _claimed = new(SymbolEqualityComparer.Default);
    private readonly ConcurrentDictionary<ISymbol, Function?> _members = new(SymbolEqualityComparer.Default);
    private readonly ConcurrentDictionary<ControlFlowGraph, Function> _nested = new();
    private readonly ConcurrentDictionary<SyntaxTree, SemanticModel> _models = new();

    public StateMembers Members { get; } = new();

    public Overrides Overrides { get; } = new(compilation);

    /// <summary>Returns the code with which a type implements a method of Sampan, and its state.</summary>
    public IEnumerable<(Function Code, ITypeSymbol State)> ImplementationsOf(
        INamedTypeSymbol type, string contract, string method)
    {
        foreach (var implemented in type.AllInterfaces)
        {
            if (implemented is not { TypeArguments: [var state, _] }
                || !string.Equals(implemented.Name, contract, StringComparison.Ordinal)
                || !implemented.IsOfSampan())
            {
                continue;
            }

            // An abstract command is checked as a part of each command that derives from it.
            if (type.IsAbstract && Overrides.SubtypesOf(type).Any())
            {
                continue;
            }

            var declared = implemented.GetMembers(method).OfType<IMethodSymbol>().Single();
            if (FunctionOf(Overrides.In(type, declared)) is { } function)
            {
                yield return (function, state);
            }
        }
    }

    /// <summary>Returns true for only one of the callers that pass a state, so that it is checked once.</summary>
    public bool TryClaim(ITypeSymbol state) => _claimed.TryAdd(state.OriginalDefinition, true);

    /// <summary>Whether a state can be on disk. A command can also name a base type or an interface of it.</summary>
    public bool IsDurable(ITypeSymbol state)
    {
        if (state is ITypeParameterSymbol parameter)
        {
            return parameter.ConstraintTypes.Any(IsDurable);
        }

        return Overrides.SubtypesOf(state).Append(state).SelectMany(type => type.WithSupertypes())
            .Any(type => type is { Name: "IDurableState" } && type.IsOfSampan());
    }

    /// <summary>
    /// Returns the body of a method, or the initializer of a field or property. Returns null if this compilation has
    /// none.
    /// </summary>
    public Function? FunctionOf(ISymbol member)
    {
        member = member.OriginalDefinition;
        member = (member as IMethodSymbol)?.PartialImplementationPart ?? member;
        return member.ContainingAssembly.IsSame(compilation.Assembly) ? _members.GetOrAdd(member, Compile) : null;
    }

    public Function LambdaOf(ControlFlowGraph outer, IFlowAnonymousFunctionOperation lambda) =>
        Nested(outer.GetAnonymousFunctionControlFlowGraphInScope(lambda), lambda.Symbol);

    /// <summary>Returns a local function that is in scope, or null if it has no body.</summary>
    public Function? LocalFunctionOf(ControlFlowGraph? outer, IMethodSymbol local)
    {
        for (local = local.OriginalDefinition; outer is not null; outer = outer.Parent)
        {
            if (outer.LocalFunctions.Contains(local, SymbolEqualityComparer.Default))
            {
                return Nested(outer.GetLocalFunctionControlFlowGraph(local), local);
            }
        }

        return null;
    }

    /// <summary>Finds the lambda or local function with a syntax, at any depth.</summary>
    public Function? FindNested(ControlFlowGraph outer, SyntaxNode syntax)
    {
        var lambdas = Function.OperationsOf(outer).OfType<IFlowAnonymousFunctionOperation>()
            .Where(lambda => lambda.Syntax.Contains(syntax))
            .Select(lambda => LambdaOf(outer, lambda));
        var locals = outer.LocalFunctions
            .Where(local => local.Syntax().Any(declaration => declaration.Contains(syntax)))
            .Select(local => LocalFunctionOf(outer, local));
        var around = lambdas.Concat(locals).FirstOrDefault();
        return around is null || around.Syntax == syntax ? around : FindNested(around.Graph, syntax);
    }

    private Function Nested(ControlFlowGraph graph, IMethodSymbol symbol) =>
        _nested.GetOrAdd(graph, key => new Function(key, symbol));

    private Function? Compile(ISymbol member)
    {
        var syntax = member.Syntax().FirstOrDefault() switch
        {
            VariableDeclaratorSyntax field => field.Initializer,
            PropertyDeclarationSyntax property => member is IPropertySymbol ? property.Initializer : null,
            TypeDeclarationSyntax type => member.IsPrimaryConstructor() ? type : null,
            ParameterSyntax => null,
            var other => other,
        };
        if (syntax is null || !compilation.ContainsSyntaxTree(syntax.SyntaxTree))
        {
            return null;
        }

#pragma warning disable RS1030 // A command calls methods in other files, for which the analyzer gets no model.
        var model = _models.GetOrAdd(syntax.SyntaxTree, tree => compilation.GetSemanticModel(tree));
#pragma warning restore RS1030
        var graph = model.GetOperation(syntax) is { Parent: null } ? ControlFlowGraph.Create(syntax, model) : null;
        return graph is null ? null : new Function(graph, member);
    }
}
