using System.Text.Json;
using Sampan.Plan;
using Sampan.Records;

namespace Sampan.Simulation.Checks;

/// <summary>What a saga and its services have done.</summary>
internal sealed class CheckedSaga(SagaRecord record)
{
    private readonly HashSet<string> _reached = new(StringComparer.Ordinal);
    private readonly HashSet<string> _effects = new(StringComparer.Ordinal);
    private readonly HashSet<string> _reversed = new(StringComparer.Ordinal);

    /// <summary>The signals that the cluster has stored, by their steps.</summary>
    public Dictionary<string, SagaSignal> Signals { get; set; } = new(StringComparer.Ordinal);

    /// <summary>The outcome that the step at the end was told; null until it has taken effect.</summary>
    public SagaState? Told { get; set; }

    /// <summary>The UUID.</summary>
    public string Uuid => record.Uuid;

    /// <summary>The steps.</summary>
    public IReadOnlyList<SagaStepRecord> Steps => record.Steps;

    /// <summary>The last state of its record.</summary>
    public SagaState State { get; set; }

    /// <summary>Whether it has ever succeeded. A restore does not take that back.</summary>
    public bool HasSucceeded { get; set; }

    /// <summary>The JSON with which a service answers a step.</summary>
    public static string ResultOf(string uuid, string step) => $"\"{step} of {uuid}\"";

    /// <summary>Returns a step before a position whose result is missing or wrong, or null.</summary>
    public string? FindWrongResult(IReadOnlyDictionary<string, JsonElement>? results, int position) =>
        Steps.Take(position).FirstOrDefault(step => step.Result
            && !(results is not null && results.TryGetValue(step.Name, out var value)
                && string.Equals(value.GetRawText(), ResultOf(Uuid, step.Name), StringComparison.Ordinal)))?.Name;

    /// <summary>Its record says that a step or its undo may be called.</summary>
    public void Reached(SagaRecord next)
    {
        State = next.State;
        _reached.Add(KeyOf(next.Steps[next.Position].Name, next.State == SagaState.Undoing));
    }

    /// <summary>Whether its record said so.</summary>
    public bool MayCall(SagaCall call) => _reached.Contains(KeyOf(call.Step, call.IsUndo));

    /// <summary>Records an effect. Returns what is wrong with it, or null.</summary>
    public string? TookEffect(SagaCall call) =>
        call.IsUndo && !_effects.Contains(call.Step) ? "reversed a step that has no effect"
            : !(call.IsUndo ? _reversed : _effects).Add(call.Step) ? "took effect twice"
            : !call.IsUndo && _reversed.Contains(call.Step) ? "took effect after its undo"
            : null;

    /// <summary>Whether a step has an effect now.</summary>
    public bool HasEffect(string step) => _effects.Contains(step) && !_reversed.Contains(step);

    /// <summary>Whether the data of the services shows that the saga must succeed.</summary>
    public bool HasPassedPivot() => Steps[Math.Min(SagaPlan.PivotOf(Steps), Steps.Count - 1)] is { Finally: false } step
        ? HasEffect(step.Name)
        : Told == SagaState.Succeeded;

    /// <summary>Returns the money that the saga has added to all accounts. Its last step pays out what the others
    /// withdraw.</summary>
    public int SumMoney()
    {
        var steps = Steps.Where(step => !step.Check && !step.Finally).ToList();
        return 30 * ((HasEffect(steps[^1].Name) ? steps.Count : 0) - steps.Count(step => HasEffect(step.Name)));
    }

    private static string KeyOf(string step, bool isUndo) => isUndo ? $"{step}/undo" : step;
}
