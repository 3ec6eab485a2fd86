using Sampan.Analyzers.Code;

namespace Sampan.Analyzers.Flow;

/// <summary>
/// Runs one command or read with abstract values. Each call is analyzed for its own arguments, so a method that adds to
/// a list changes the state only where it gets a list of the state.
/// </summary>
internal sealed class Analysis(SourceCode code, Purpose purpose, Findings findings, CancellationToken cancellation)
{
    // These limits keep the stack and the time of the compiler small. docs/develop/analyzer.md names them.
    private const int DepthMax = 32;
    private const int BlocksMax = 50_000;

    private readonly Dictionary<(Function, Point, SyntaxNode?), CallExits> _results = [];
    private readonly List<Function> _running = [];
    private int _blocks;

    public SourceCode Code => code;

    public Purpose Purpose => purpose;

    public Findings Findings => findings;

    public Conditions Conditions { get; } = new(isEnabled: purpose == Purpose.Refusals);

    /// <summary>Runs a function whose first parameter is the state.</summary>
    public CallExits Run(Function function, Value self, Value state)
    {
        state = state.From(Conditions.State);
        var variables = Slots.Empty.With(Slot.This, self);
        foreach (var parameter in function.Parameters)
        {
            variables = variables.With(new Slot(parameter), parameter.Ordinal == 0 ? state : Value.Unknown);
        }

        return Call(function, new Point(default, variables), site: null);
    }

    /// <summary>Runs a function. The checks of the result may lack those of the start.</summary>
    public CallExits Call(Function function, Point start, SyntaxNode? site)
    {
        // Earlier checks matter only for conditions after a change. Without them, far more calls are equal.
        if (start.State is { IsChanged: true, IsInDoubt: false })
        {
            return Remember(function, start, site);
        }

        var result = Remember(function, start with { State = start.State with { Checks = 0 } }, site);
        return result.Writes && !start.State.IsChanged ? Remember(function, start, site) : result;
    }

    /// <summary>Counts a block, and returns whether the analysis may run it.</summary>
    public bool TryCountBlock()
    {
        cancellation.ThrowIfCancellationRequested();
        return ++_blocks <= BlocksMax;
    }

    /// <summary>Whether a variable belongs to the code around a lambda that reads.</summary>
    public bool IsOutside(ISymbol variable)
    {
        for (var around = _running[0].Symbol.ContainingSymbol; around is not null; around = around.ContainingSymbol)
        {
            if (around.IsSame(variable.ContainingSymbol))
            {
                return true;
            }
        }

        return false;
    }

    // Runs a function, unless it has already run with the same arguments.
    private CallExits Remember(Function function, Point start, SyntaxNode? site)
    {
        if (_results.TryGetValue((function, start, site), out var result))
        {
            return result;
        }

        if (_running.Count == DepthMax || _running.Contains(function))
        {
            result = new CallExits();
            result.Add(start with { Variables = Slots.Empty.With(Slot.Result, Value.Unknown.From(Conditions.Doubt)) });
            return result;
        }

        _running.Add(function);
        result = new FunctionRun(this, function, site).Run(start);
        _running.RemoveAt(_running.Count - 1);
        return _results[(function, start, site)] = result;
    }
}
