using System.Numerics;
using Sampan.Analyzers.Code;
using Sampan.Analyzers.Library;

namespace Sampan.Analyzers.Flow;

/// <summary>Evaluates the operations of one block on one path.</summary>
/// <param name="analysis">The analysis of the command or read.</param>
/// <param name="function">The function that has the block.</param>
/// <param name="site">The last code of the command or read on the way to that function.</param>
/// <param name="start">What is known before the block.</param>
/// <param name="chosenFork">Which of the calls that may change the state is the first that does, or -1.</param>
internal sealed partial class BlockRun(
    Analysis analysis, Function function, SyntaxNode? site, Point start, int chosenFork)
{
    private const int DepthMax = 64;

    private readonly Conditions _conditions = analysis.Conditions;
    private readonly StateMembers _members = analysis.Code.Members;
    private PathState _state = start.State;
    private Slots _variables = start.Variables;
    private bool _hasThrown;
    private int _depth;

    /// <summary>How many calls may have been the first change.</summary>
    public int Forks { get; private set; }

    /// <summary>Whether the block has written to the state.</summary>
    public bool Writes { get; private set; }

    /// <summary>The refusals of called functions, with the variables that a catch block would see.</summary>
    public List<(Refusal Refusal, Slots Variables)> Refusals { get; } = [];

    /// <summary>What is known after the block, or null if a call in it never returns.</summary>
    public Point? End => _hasThrown ? null : new Point(_state, _variables);

    private Value Self => _variables[Slot.This] ?? Value.Unknown;

    private Value Doubtful => Value.Unknown.From(_conditions.Doubt);

    /// <summary>Runs a block, and returns the value that it tests, returns or throws.</summary>
    public Value Run(BasicBlock block)
    {
        foreach (var operation in block.Operations)
        {
            Evaluate(operation);
        }

        return Evaluate(block.BranchValue);
    }

    private static BigInteger SourcesOf(IEnumerable<Value> values) =>
        values.Aggregate(BigInteger.Zero, (sources, value) => sources | value.Sources);

    private static bool? Not(bool? truth) => !truth;

    private bool IsChosenFork() => Forks++ == chosenFork;

    private SyntaxNode? SiteOf(IOperation operation) =>
        analysis.Findings.IsOwn(operation.Syntax) ? operation.Syntax : site;

    private void Report(DiagnosticDescriptor rule, IOperation operation, string what)
    {
        if (!_hasThrown)
        {
            analysis.Findings.Add(rule, SiteOf(operation), operation.Syntax, what);
        }
    }

    private Value Evaluate(IOperation? operation)
    {
        if (operation is null || _hasThrown)
        {
            return Value.Unknown;
        }

        if (operation.ConstantValue.HasValue)
        {
            return new Value { Constant = Constant.Of(operation.ConstantValue) };
        }

        // An expression can be nested to any depth, such as a sum of a thousand strings.
        if (_depth == DepthMax)
        {
            return Doubtful;
        }

        _depth++;
        var value = EvaluateByKind(operation);
        _depth--;
        return value;
    }

    private Value EvaluateByKind(IOperation operation) => operation switch
    {
        IExpressionStatementOperation statement => Evaluate(statement.Operation),
        IFlowCaptureOperation capture => Capture(capture),
        IFlowCaptureReferenceOperation capture => _variables[new Slot(Capture: capture.Id)] ?? Doubtful,
        IInstanceReferenceOperation => Self,
        ILocalReferenceOperation or IParameterReferenceOperation or IFieldReferenceOperation
            or IPropertyReferenceOperation or IArrayElementReferenceOperation
            or IImplicitIndexerReferenceOperation => Read(Resolve(operation)),
        ISimpleAssignmentOperation assignment => Assign(assignment),
        ICompoundAssignmentOperation compound => Update(compound, compound.Target, compound.OperatorMethod),
        IIncrementOrDecrementOperation step => Update(step, step.Target, step.OperatorMethod),
        IDeconstructionAssignmentOperation assignment => Deconstruct(assignment.Target, Evaluate(assignment.Value)),
        IInvocationOperation call => Invoke(call),
        IObjectCreationOperation creation => Create(creation),
        IDelegateCreationOperation creation => CreateDelegate(creation.Target),
        IAnonymousObjectCreationOperation creation => CreateAnonymous(creation),
        ITupleOperation tuple => CreateTuple(tuple),
        ICollectionExpressionOperation collection => CreateCollection(collection.Elements),
        IArrayCreationOperation { Initializer: { } elements } => CreateCollection(elements.ElementValues),
        IConversionOperation conversion => Convert(conversion),
        IBinaryOperation binary => Compute(binary),
        IUnaryOperation unary => Compute(unary),
        IIsNullOperation test => TestNull(Evaluate(test.Operand)),
        IIsPatternOperation test => Match(test.Pattern, Evaluate(test.Value)),
        IReturnOperation { Kind: OperationKind.YieldReturn } element => Yield(Evaluate(element.ReturnedValue)),
        IDefaultValueOperation when operation.Type is { OriginalDefinition.Name: "Nullable" } =>
            new Value { Constant = new Constant(IsNull: true, Number: null) },
        _ => Value.Unknown.From(SourcesOf([.. operation.ChildOperations.Select(Evaluate)])),
    };

    private Value Capture(IFlowCaptureOperation capture)
    {
        var value = Evaluate(capture.Value).Copy();
        if (capture.Value.WithoutConversions() is IInvocationOperation
            { IsImplicit: true, TargetMethod.Name: "GetEnumerator" })
        {
            value = BeginLoop(new Slot(function.Symbol, capture.Id), value);
        }

        _variables = _variables.With(new Slot(Capture: capture.Id), value);
        return value;
    }

    private Value BeginLoop(Slot slot, Value value)
    {
        var loop = _conditions.LoopOf(slot);
        _state = _conditions.BeginLoop(_state, loop);
        return value.From(loop);
    }

    private Value Yield(Value element)
    {
        var sequence = Value.Unknown.With(Slot.Item(0), element).From(element.Sources);
        _variables = _variables.With(Slot.Result, _variables[Slot.Result]?.Join(sequence) ?? sequence);
        return Value.Unknown;
    }

    private Value Convert(IConversionOperation conversion)
    {
        var value = Evaluate(conversion.Operand);
        var from = conversion.Operand.Type;
        if (conversion.OperatorMethod is { } method && analysis.Code.FunctionOf(method) is not null)
        {
            return Call(conversion, method, Value.Unknown, [value]);
        }

        if (conversion.IsTryCast)
        {
            value = value with { Constant = default };
        }
        else if (from is { IsValueType: true, OriginalDefinition.Name: not "Nullable" })
        {
            value = value with { Constant = value.Constant with { IsNull = false } };
        }

        // An array is enumerated as objects, so its elements get their type only here.
        if (value.Origin == ObjectOrigin.State)
        {
            return _members.ValueOf(conversion.Type) with { Sources = value.Sources, Constant = value.Constant };
        }

        var isNewObject = conversion.OperatorMethod is not null && conversion.Type is not { Name: "Span" };
        return isNewObject
            ? new Value { Sources = value.Sources, Constant = value.Constant }
            : TypeArguments.Convert(_members, value.Copy(), from, conversion.Type);
    }

    private Value Compute(IUnaryOperation unary)
    {
        var operand = Evaluate(unary.Operand);
        if (unary.OperatorMethod is { } method && analysis.Code.FunctionOf(method) is not null)
        {
            return Call(unary, method, Value.Unknown, [operand]);
        }

        var truth = unary.OperatorKind == UnaryOperatorKind.Not ? Not(operand.Constant.IsTrue) : null;
        return new Value { Sources = operand.Sources, Constant = Constant.Of(truth) };
    }

    private Value Compute(IBinaryOperation binary)
    {
        var left = Evaluate(binary.LeftOperand);
        var right = Evaluate(binary.RightOperand);
        if (binary.OperatorMethod is { } method && analysis.Code.FunctionOf(method) is not null)
        {
            return Call(binary, method, Value.Unknown, [left, right]);
        }

        var result = Compare(left, right);
        if (binary.Type?.SpecialType != SpecialType.System_Boolean)
        {
            return result with { Sources = left.Sources | right.Sources, Constant = default };
        }

        return binary.OperatorKind switch
        {
            BinaryOperatorKind.Equals => result,
            BinaryOperatorKind.NotEquals => result with { Constant = Constant.Of(Not(result.Constant.IsTrue)) },
            BinaryOperatorKind.And or BinaryOperatorKind.Or => Value.Unknown.From(result.Sources),
            _ => Value.Unknown.From(result.Sources | _conditions.Order),
        };
    }

    private Value Compare(Value left, Value right)
    {
        var sources = left.Sources | right.Sources;
        if (left.Sources == right.Sources)
        {
            // This can compare a value with itself before a change, to find out whether there was one.
            sources |= _conditions.Doubt;
        }
        else if (right.Constant.Number == 0)
        {
            // Any look at the elements of a collection can have shown that it is not empty.
            sources &= ~_conditions.SourceOf(Slot.Count);
        }

        return new Value { Sources = sources, Constant = Constant.Of(left.Constant.IsEqualTo(right.Constant)) };
    }

    private Value TestNull(Value value) => Compare(value, new Value { Constant = new(IsNull: true, Number: null) });

    // Assigns the variables of a pattern, and returns whether the value matches it.
    private Value Match(IPatternOperation pattern, Value value)
    {
        value = value.Copy();
        if (value.Origin == ObjectOrigin.State)
        {
            value = _members.ValueOf(pattern.NarrowedType) with { Sources = value.Sources, Constant = value.Constant };
        }

        var variable = (pattern as IDeclarationPatternOperation)?.DeclaredSymbol
            ?? (pattern as IRecursivePatternOperation)?.DeclaredSymbol;
        if (variable is not null)
        {
            _variables = _variables.With(new Slot(variable), value);
        }

        switch (pattern)
        {
            case IConstantPatternOperation constant:
                return Compare(value, Evaluate(constant.Value));
            case INegatedPatternOperation negated:
                var inner = Match(negated.Pattern, value);
                return inner with { Constant = Constant.Of(Not(inner.Constant.IsTrue)) };
            case IBinaryPatternOperation both:
                return Value.Unknown.From(
                    Match(both.LeftPattern, value).Sources | Match(both.RightPattern, value).Sources);
            case IRecursivePatternOperation or IDeclarationPatternOperation { MatchesNull: false }
                when value.Constant.IsNull == true:
                return new Value { Constant = Constant.Of(false) };
            case IRecursivePatternOperation recursive:
                var properties = recursive.PropertySubpatterns.Select(property => Match(property, value));
                return Value.Unknown.From(value.Sources | SourcesOf([.. properties]));
            default:
                return Value.Unknown.From(value.Sources);
        }
    }

    private Value Match(IPropertySubpatternOperation property, Value owner) =>
        property.Member is IMemberReferenceOperation member
            ? Match(property.Pattern, Read(new Place(member, owner, [])))
            : Doubtful;
}
