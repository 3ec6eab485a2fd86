namespace Sampan.Analyzers.Code;

/// <summary>The control flow graph of a method, lambda, local function or initializer, and facts about it.</summary>
internal sealed class Function
{
    private readonly Lazy<PostDominators> _joins;
    private readonly Lazy<ILookup<CaptureId, IOperation>> _captured;
    private readonly Lazy<HashSet<ISymbol>> _assignedByOthers;
    private readonly Lazy<ImmutableArray<ISymbol>> _assignedMembers;
    private readonly Lazy<ImmutableArray<ISymbol>> _variables;

    public Function(ControlFlowGraph graph, ISymbol symbol)
    {
        Graph = graph;
        Symbol = symbol;
        _joins = new(() => new PostDominators(graph));
        _captured = new(() =>
            Operations.OfType<IFlowCaptureOperation>().ToLookup(capture => capture.Id, capture => capture.Value));
        _assignedByOthers = new(FindAssignedByOthers);
        _variables = new(FindVariables);
        _assignedMembers = new(() =>
        [
            .. Graph.OriginalOperation.Descendants().OfType<ISimpleAssignmentOperation>()
                .Select(assignment => assignment.Target).OfType<IMemberReferenceOperation>()
                .Select(target => target.Member),
        ]);
    }

    public ControlFlowGraph Graph { get; }

    /// <summary>The method, or the member that an initializer belongs to.</summary>
    public ISymbol Symbol { get; }

    public SyntaxNode Syntax => Graph.OriginalOperation.Syntax;

    public ImmutableArray<IParameterSymbol> Parameters => (Symbol as IMethodSymbol)?.Parameters ?? [];

    public IEnumerable<IOperation> Operations => OperationsOf(Graph);

    public PostDominators Joins => _joins.Value;

    /// <summary>The fields and properties that the function assigns, on any object.</summary>
    public ImmutableArray<ISymbol> AssignedMembers => _assignedMembers.Value;

    /// <summary>The variables that a lambda or local function may use.</summary>
    public ImmutableArray<ISymbol> Variables => _variables.Value;

    private IOperation Outermost
    {
        get
        {
            var graph = Graph;
            while (graph.Parent is not null)
            {
                graph = graph.Parent;
            }

            return graph.OriginalOperation;
        }
    }

    public static IEnumerable<IOperation> OperationsOf(ControlFlowGraph graph) =>
        graph.Blocks.SelectMany(block => block.Operations.Append(block.BranchValue))
            .SelectMany(operation => operation.DescendantsAndSelf());

    /// <summary>Returns the expression for which the graph has a temporary variable, if there is only one.</summary>
    public IOperation? Captured(CaptureId id) =>
        _captured.Value[id].Count() == 1 ? _captured.Value[id].First() : null;

    /// <summary>Whether a lambda or local function assigns a variable that it has captured.</summary>
    public bool IsAssignedByOthers(ISymbol variable) => _assignedByOthers.Value.Contains(variable);

    private static IEnumerable<IOperation> TargetsOf(IOperation operation) => operation switch
    {
        IDeconstructionAssignmentOperation assignment => assignment.Target.Descendants(),
        IAssignmentOperation assignment => [assignment.Target],
        IIncrementOrDecrementOperation step => [step.Target],
        IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } argument => [argument.Value],
        _ => [],
    };

    // The function can call any local function around it, which then needs its own variables.
    private ImmutableArray<ISymbol> FindVariables() =>
    [
        .. Outermost.Descendants().Where(inner => inner is ILocalFunctionOperation).Append(Graph.OriginalOperation)
            .SelectMany(code => code.Descendants()).Select(Symbols.Variable).OfType<ISymbol>()
            .Distinct(SymbolEqualityComparer.Default),
    ];

    private HashSet<ISymbol> FindAssignedByOthers()
    {
        var variables =
            from inner in Outermost.Descendants()
            where inner is IAnonymousFunctionOperation or ILocalFunctionOperation
            from target in inner.Descendants().SelectMany(TargetsOf)
            let variable = target.Variable()
            where variable is not null && !variable.Locations.All(at => inner.Syntax.Span.Contains(at.SourceSpan))
            select variable;
        return new HashSet<ISymbol>(variables, SymbolEqualityComparer.Default);
    }
}
