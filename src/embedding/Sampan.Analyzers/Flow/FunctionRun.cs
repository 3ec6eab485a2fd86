using System.Numerics;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Analyzers.Code;

namespace Sampan.Analyzers.Flow;

/// <summary>
/// Follows the control flow of one call until nothing new is known. The paths that have changed the state are never
/// joined with the others, so the result of a <c>TryAdd</c>, or a flag, still tells them apart.
/// </summary>
internal sealed class FunctionRun(Analysis analysis, Function function, SyntaxNode? site)
{
    private readonly Dictionary<(int Block, bool IsChanged), BlockStart> _starts = [];

    // The first block runs first. So a block usually runs after all paths to it, and after the loops before it.
    private readonly SortedSet<(int Block, bool IsChanged)> _pending = [];

    // A block that runs again knows more, so its new exits replace the old ones.
    private readonly Dictionary<(int Block, bool IsChanged), (List<Point> Returns, List<Refusal> Refusals)> _exits = [];

    // The latest refusal that each catch block has received, by the last block of that catch block.
    private readonly Dictionary<(int Block, bool IsChanged), Refusal> _caught = [];
    private readonly CallExits _result = new();
    private (int Block, bool IsChanged) _running = (-1, false);

    public CallExits Run(Point start)
    {
        Enter(0, start);
        while (_pending.Count > 0)
        {
            if (!analysis.TryCountBlock())
            {
                return new CallExits();
            }

            _running = _pending.Min;
            _pending.Remove(_running);
            _exits[_running] = ([], []);
            RunBlock(function.Graph.Blocks[_running.Block], _starts[_running].Point);
        }

        var returns = _exits.Values.SelectMany(exits => exits.Returns).ToList();
        var decision = start.State.IsChanged ? SourceOfDecision(returns) : BigInteger.Zero;
        foreach (var end in returns)
        {
            var result = (end.Variables[Slot.Result] ?? Value.Unknown).From(decision);
            _result.Add(end with { Variables = end.Variables.With(Slot.Result, result) });
        }

        _result.Refusals.UnionWith(_exits.Values.SelectMany(exits => exits.Refusals));
        return _result;
    }

    private static bool CatchesRefusals(ControlFlowRegion handler) =>
        handler.ExceptionType.IsCommandException()
        || handler.ExceptionType is { SpecialType: SpecialType.System_Object } or { Name: "Exception" };

    // The root of a lambda's graph lies inside the regions of another graph.
    private static IEnumerable<ControlFlowRegion> RegionsAround(BasicBlock block)
    {
        var region = block.EnclosingRegion;
        for (; region is { Kind: not ControlFlowRegionKind.Root }; region = region.EnclosingRegion)
        {
            yield return region;
        }
    }

    // A function such as TryTake returns a different constant on each path, so its branches decide the caller's.
    private BigInteger SourceOfDecision(List<Point> returns)
    {
        if (returns.Select(end => end.Variables[Slot.Result]?.Constant).Distinct().Count() < 2)
        {
            return BigInteger.Zero;
        }

        return returns.Exists(end => end.State.IsInDoubt)
            ? analysis.Conditions.Doubt
            : analysis.Conditions.SourceOf(new Slot(function.Symbol, Position: _exits.Count));
    }

    // A block can have several calls that may change the state. It runs once for each call as the first change, and
    // once without any of them.
    private void RunBlock(BasicBlock block, Point start)
    {
        EnterHandlers(block, start);
        var forks = 0;
        for (var chosen = -1; chosen < forks; chosen++)
        {
            var run = new BlockRun(analysis, function, site, start, chosen);
            var value = run.Run(block);
            forks = Math.Max(forks, run.Forks);
            _result.Writes |= run.Writes;
            foreach (var (refusal, variables) in run.Refusals)
            {
                Throw(block, refusal, variables);
            }

            if (run.End is not { } end)
            {
                continue;
            }

            // A change on the way to a throw statement may undo the earlier change.
            if (start.State.IsChanged && run.Writes && !function.Joins.CanReturn(block))
            {
                end = end with { State = end.State with { DoubtEnd = PathState.Never } };
            }

            Leave(block, end, value);
        }
    }

    // Any other exception can be thrown at the start of a try block, before that block has changed anything.
    private void EnterHandlers(BasicBlock block, Point start)
    {
        var handlers = RegionsAround(block)
            .Where(region => region.Kind == ControlFlowRegionKind.Try && region.FirstBlockOrdinal == block.Ordinal)
            .SelectMany(region => region.EnclosingRegion?.NestedRegions.Skip(1) ?? []);
        foreach (var handler in handlers)
        {
            if (analysis.Purpose != Purpose.Refusals || !handler.ExceptionType.IsCommandException())
            {
                Enter(handler.FirstBlockOrdinal, start);
            }
        }
    }

    private void Leave(BasicBlock block, Point end, Value value)
    {
        switch (block.FallThroughSuccessor?.Semantics)
        {
            case var _ when block.ConditionalSuccessor is not null:
                Branch(block, end, value);
                break;
            case ControlFlowBranchSemantics.Return:
                var result = function.Symbol is IMethodSymbol { ReturnsByRef: true } ? value : value.Copy();
                Follow(block.FallThroughSuccessor, end with { Variables = end.Variables.With(Slot.Result, result) });
                break;
            case ControlFlowBranchSemantics.Throw when block.BranchValue?.WithoutConversions() is { } exception:
                if (exception.Type.IsCommandException() || value.Type.IsCommandException())
                {
                    Throw(block, RefusalAt(exception.Syntax, end), end.Variables);
                }

                break;
            default:
                Follow(block.FallThroughSuccessor, end);
                break;
        }
    }

    private void Branch(BasicBlock block, Point end, Value condition)
    {
        var conditions = analysis.Conditions;
        var loop = LoopOf(block.BranchValue);
        var state = end.State;
        if (condition.Constant.IsTrue is null && analysis.Purpose == Purpose.Refusals)
        {
            // Having looked at the length of a collection does not make a loop over it doubtful.
            var sources = loop.IsZero ? condition.Sources : condition.Sources & conditions.Doubt;
            var mayBeDecided = loop.IsZero || !sources.IsZero;
            if (state is { IsChanged: true, IsInDoubt: false } && mayBeDecided && conditions.IsDoubtful(state, sources))
            {
                state = state with { DoubtEnd = function.Joins.JoinOf(block) ?? PathState.Never };
            }

            state = conditions.Tested(state, condition.Sources);
        }

        var jumpsIfTrue = block.ConditionKind == ControlFlowConditionKind.WhenTrue;
        if (condition.Constant.IsTrue != false)
        {
            var next = conditions.BeginIteration(state, loop);
            if (!loop.IsZero && !(condition.Sources & conditions.State).IsZero)
            {
                // An element that the state has supplied, such as one of its keys, passes a test of the same members.
                next = conditions.Tested(next, condition.Sources);
            }

            Follow(jumpsIfTrue ? block.ConditionalSuccessor : block.FallThroughSuccessor, end with { State = next });
        }

        if (condition.Constant.IsTrue != true)
        {
            Follow(jumpsIfTrue ? block.FallThroughSuccessor : block.ConditionalSuccessor, end with { State = state });
        }
    }

    // Returns the loop of a foreach or for statement that a condition continues, or zero.
    private BigInteger LoopOf(IOperation? condition)
    {
        if (condition is IInvocationOperation { IsImplicit: true, TargetMethod.Name: "MoveNext" } next
            && next.Instance?.WithoutConversions() is IFlowCaptureReferenceOperation enumerator)
        {
            return analysis.Conditions.LoopOf(new Slot(function.Symbol, enumerator.Id));
        }

        if (condition is IBinaryOperation { Syntax.Parent: ForStatementSyntax } comparison
            && comparison.LeftOperand.WithoutConversions().Variable() is { } counter)
        {
            return analysis.Conditions.LoopOf(new Slot(counter));
        }

        return BigInteger.Zero;
    }

    private void Follow(ControlFlowBranch? branch, Point point)
    {
        if (branch?.Destination is { Kind: BasicBlockKind.Exit })
        {
            _exits[_running].Returns.Add(point);
        }
        else if (branch?.Destination is { } next)
        {
            Enter(next.Ordinal, point);
        }
        else if (branch is { Semantics: ControlFlowBranchSemantics.Rethrow })
        {
            Rethrow(branch.Source, point);
        }
    }

    // A handler of all exceptions also runs for others, so only a refusal in the same state counts there.
    private void Rethrow(BasicBlock block, Point point)
    {
        var handler = RegionsAround(block).FirstOrDefault(region => region.Kind == ControlFlowRegionKind.Catch);
        if (handler is null)
        {
            // The code does not compile, but an editor analyzes it.
            return;
        }

        if (_caught.TryGetValue((handler.LastBlockOrdinal, point.State.IsChanged), out var refusal)
            || (handler.ExceptionType.IsCommandException()
                && _caught.TryGetValue((handler.LastBlockOrdinal, false), out refusal)))
        {
            var doubtEnd = Math.Max(point.State.DoubtEnd, refusal.State.DoubtEnd);
            var state = (point.State with { DoubtEnd = doubtEnd }).ForOtherFunction();
            Throw(block, refusal with { State = state }, point.Variables);
        }
    }

    private Refusal RefusalAt(SyntaxNode syntax, Point point) =>
        new(point.State.ForOtherFunction(), analysis.Findings.IsOwn(syntax) ? syntax : site, syntax);

    private void Throw(BasicBlock block, Refusal refusal, Slots variables)
    {
        foreach (var region in RegionsAround(block).Where(region => region.Kind == ControlFlowRegionKind.Try))
        {
            var handlers = region.EnclosingRegion?.NestedRegions.Skip(1).ToList() ?? [];
            if (handlers.Find(CatchesRefusals) is { } handler)
            {
                _caught[(handler.LastBlockOrdinal, refusal.State.IsChanged)] = refusal;
                Enter(handler.FirstBlockOrdinal, new Point(refusal.State, variables));
                return;
            }

            // A finally block may undo the change. The ones that the compiler adds for foreach and using do not.
            if (handlers.Exists(IsWrittenFinally))
            {
                refusal = refusal with { State = refusal.State with { DoubtEnd = PathState.Never } };
            }
        }

        _exits[_running].Refusals.Add(refusal);
    }

    private bool IsWrittenFinally(ControlFlowRegion handler) =>
        handler.Kind == ControlFlowRegionKind.Finally
        && function.Graph.Blocks.Take(handler.LastBlockOrdinal + 1).Skip(handler.FirstBlockOrdinal)
            .SelectMany(block => block.Operations).Any(operation => !operation.IsImplicit);

    private void Enter(int block, Point point)
    {
        if (point.State.DoubtEnd == block)
        {
            point = point with { State = point.State with { DoubtEnd = 0 } };
        }

        var key = (block, point.State.IsChanged);
        if (!_starts.TryGetValue(key, out var start))
        {
            _starts.Add(key, start = new BlockStart(block, point));
            _pending.Add(key);
        }

        if (start.MaybeAdd(_running, point))
        {
            _pending.Add(key);
        }
    }
}
