using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Sagas.Tests.Fixture;

/// <summary>Services whose answers a test chooses.</summary>
internal sealed class ScriptedCalls : ISagaCalls
{
    // Guards _made.
    private readonly Lock _gate = new();
    private readonly List<string> _made = [];

    /// <summary>Answers a call, such as <c>withdraw/undo</c>.</summary>
    public Func<string, CallOutcome> Answer { get; set; } = _ => new CallOutcome(CallResult.Done, string.Empty);

    /// <summary>The calls in their order.</summary>
    public IReadOnlyList<string> Made
    {
        get
        {
            lock (_gate)
            {
                return [.. _made];
            }
        }
    }

    /// <summary>Which calls never return, and ignore their token.</summary>
    public Func<string, CancellationToken, bool> Hangs { get; set; } = (_, _) => false;

    /// <summary>Whether this version has the step <c>new</c>.</summary>
    public bool HasNewStep { get; init; }

    public string? FindObstacle(SagaRecord record) =>
        !HasNewStep && record.Steps.Any(step => step.Name is "new") ? "the step new is missing" : null;

    public Task<CallOutcome> CallAsync(SagaEntry saga, SagaPosition at, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var name = $"{saga.Record.Steps[at.Step].Name}{(at.State == SagaState.Undoing ? "/undo" : string.Empty)}";
        lock (_gate)
        {
            _made.Add(name);
        }

        return Hangs(name, stop) ? new TaskCompletionSource<CallOutcome>().Task : Task.FromResult(Answer(name));
    }
}
