using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Steps;
using Sampan.Tenants;

namespace Sampan.Running;

/// <summary>
/// Calls the steps that the program has described. Each call is a span of the request that began the saga.
/// </summary>
internal sealed class StepCalls(
    SagaDefinition definition, IServiceProvider provider, ActivitySource? activities, TimeProvider time) : ISagaCalls
{
    private readonly Dictionary<string, StepDefinition> _steps =
        definition.Steps.ToDictionary(step => step.Record.Name, StringComparer.Ordinal);

    private readonly Dictionary<string, IStepCode> _codes = definition.Steps.Where(step => step.Record.Wait is null)
        .ToDictionary(step => step.Record.Name, step => step.Create(provider), StringComparer.Ordinal);

    private readonly Dictionary<string, StepResultType?> _results = definition.Steps.ToDictionary(
        step => step.Record.Name, step => step.Result?.Invoke(provider), StringComparer.Ordinal);

    private readonly Dictionary<string, Func<JsonElement, string?>?> _items = definition.Steps.ToDictionary(
        step => step.Record.Name, step => step.FindItemLoss?.Invoke(provider), StringComparer.Ordinal);

    private readonly Dictionary<string, (DownService Run, DownService Undo)> _services = definition.Steps.ToDictionary(
        step => step.Record.Name, _ => (new DownService(time), new DownService(time)), StringComparer.Ordinal);

    /// <summary>Gets the tenant of each call; null outside of an application.</summary>
    public CurrentTenant? Tenants { get; init; }

    /// <inheritdoc/>
    public bool DoubtsRefusedRetries => true;

    /// <summary>Returns what the input type loses of a stored input; null if it reads all values.</summary>
    public Func<JsonElement, string?> FindLoss { get; init; } = _ => null;

    /// <inheritdoc cref="Rewrite"/>
    public Func<JsonElement, JsonElement> RewriteInput { get; init; } = stored => stored;

    /// <inheritdoc/>
    public Func<SagaRecord, string[]>? FindAdded { get; init; }

    /// <inheritdoc/>
    public JsonSerializerOptions? Json { get; } = LossWarnings.ForResults(provider);

    /// <inheritdoc/>
    public IReadOnlyList<TimeSpan>? RetryDelaysOf(SagaRecord record) =>
        _steps.GetValueOrDefault(record.Steps[record.Position].DefinedName)?.RetryDelays;

    /// <inheritdoc/>
    public JsonElement Rewrite(JsonElement stored) => RewriteInput(stored);

    /// <inheritdoc/>
    public string? FindObstacle(SagaRecord record) =>
        record.Steps.Select(FindObstacle).FirstOrDefault(obstacle => obstacle is not null) ?? FindLoss(record.Input)
        ?? record.Results?.Select(one => _results.GetValueOrDefault(one.Key.Split('.')[0])?.FindLoss(one.Value))
            .FirstOrDefault(loss => loss is not null)
        ?? record.Signals?.Select(one => FindSignalLoss(one.Key, one.Value)).FirstOrDefault(loss => loss is not null);

    /// <inheritdoc/>
    public TimeSpan? CallLimitOf(SagaRecord record)
    {
        // An application whose steps in code are slow says so with its time limit.
        var step = _steps.GetValueOrDefault(record.Steps[record.Position].DefinedName);
        var isSlow = definition.TimeLimit > SagaContext.DefaultCallLimit && step is { IsCode: true };
        return step?.CallLimit ?? definition.CallLimit ?? (isSlow ? definition.TimeLimit : null);
    }

    /// <inheritdoc/>
    public async Task<CallOutcome> CallAsync(SagaEntry saga, SagaPosition at, CancellationToken stop)
    {
        var record = saga.Record;
        var step = record.Steps[at.Step];
        if (IsEmpty(step))
        {
            return new CallOutcome(CallResult.Done, string.Empty);
        }

        var (name, isUndo) = (step.DefinedName, at.State == SagaState.Undoing);
        var service = isUndo ? _services[name].Undo : _services[name].Run;
        if (service.Find() is { } down)
        {
            return new CallOutcome(CallResult.Unreached, down);
        }

        var results = SagaResults.Of(ResultsFor(step, record), Json, record.TimedOut);
        var end = record.Undone ? SagaState.Undone : SagaState.Succeeded;
        var tenant = Tenant.Parse(record.Tenant);
        var call = new SagaCall(record.Uuid, step.Name, isUndo, !isUndo && SagaPlan.MustSucceed(record.Steps, at.Step))
        {
            Results = results,
            Outcome = step.Finally ? new(record.Id ?? saga.Id, end, record.Reason) { Results = results } : null,
            Json = Json,
            Tenant = tenant,
            Origin = Inbox.InboxCall.Origins.Local,
            Keep = step.Undo && !isUndo ? WaitRules.KeepOf(record.Steps, at.Step) : TimeSpan.Zero,
            Since = isUndo && at.Step >= record.SinceStep ? record.Since : null,
        };
        using var entered = Tenants?.Restore(tenant);
        using var span = activities is null ? null : Baggage.StartSpan(
            activities, isUndo ? $"undo {step.Name}" : step.Name, ActivityKind.Internal, record.Trace, record.Baggage);
        span?.SetTag("sampan.saga.name", definition.Name).SetTag("sampan.saga.id", saga.Id);
        var outcome = await _codes[name].CallAsync(step.Item ?? record.Input, call, stop).ConfigureAwait(false);
        service.Add(outcome.Result == CallResult.Unreached && !outcome.IsLocal ? outcome.Reason : null);
        outcome = outcome.Result == CallResult.Done && !isUndo && !step.Confirm && _steps[name].Record.Result
            ? WithCheckedResult(record, step, outcome)
            : outcome with { Value = null };
        if (outcome.Result != CallResult.Done)
        {
            span?.SetStatus(ActivityStatusCode.Error, outcome.Reason);
        }

        return outcome;
    }

    private string? FindSignalLoss(string step, SagaSignal signal)
    {
        if (signal.Value is not { } value)
        {
            return null;
        }

        return _results.GetValueOrDefault(step) is { } type ? type.FindLoss(value) : $"the step {step} takes no value";
    }

    private static bool IsEmpty(SagaStepRecord step) =>
        string.Equals(step.Name, SagaStepRecord.Empty.Name, StringComparison.Ordinal);

    // The steps of an item also find the results of that item without its number.
    private static Dictionary<string, JsonElement>? ResultsFor(SagaStepRecord step, SagaRecord record)
    {
        if (step.Item is null || record.Results is not { } results || step.Name.Split('.') is not [_, var item, ..])
        {
            return record.Results;
        }

        var own = results.Where(one => one.Key.EndsWith($".{item}", StringComparison.Ordinal))
            .Select(one => KeyValuePair.Create(one.Key[..^(item.Length + 1)], one.Value));
        return results.UnionBy(own, one => one.Key, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);
    }

    // The step has taken effect, so a wrong result is an error like a lost answer, and never a refusal.
    [SuppressMessage("Design", "CA1031", Justification = "Constructors and properties of the application can throw.")]
    private CallOutcome WithCheckedResult(SagaRecord record, SagaStepRecord step, CallOutcome outcome)
    {
        if (outcome.Value is not { } value)
        {
            // If the saga began before the step had a result, the inbox can have stored the call without one.
            return step.Result ? new CallOutcome(CallResult.Unknown, "the answer has no result in JSON") : outcome;
        }

        string? problem;
        try
        {
            var type = _results[step.DefinedName];
            value = type?.Read(value) ?? value;
            problem = SagaJson.FindExcess(record, value) ?? type?.FindLoss(value);
        }
        catch (Exception exception)
        {
            problem = $"the result cannot be read: {exception.Message}";
        }

        return problem is null ? outcome with { Value = value } : new CallOutcome(CallResult.Unknown, problem);
    }

    // The stored steps decide what is undone, so the code must still do what they promise.
    private string? FindObstacle(SagaStepRecord stored) =>
        IsEmpty(stored) ? null
        : _steps.GetValueOrDefault(stored.DefinedName) is not { Record: var current } step
            ? $"the step {stored.Name} is missing"
        : stored.Confirm && !step.HasConfirm ? $"the step {stored.DefinedName} has lost its confirmation"
        : stored.Undo && !current.Undo ? $"the step {stored.Name} has lost its undo"
        : stored.Check && !current.Check ? $"the step {stored.Name} is no longer a check"
        : stored.Result && !current.Result ? $"the step {stored.Name} has lost its result"
        : stored.Finally != current.Finally || stored.Wait.HasValue != current.Wait.HasValue
            || stored.Delay != current.Delay
            || stored.Item.HasValue != (step.FindItemLoss is not null)
            ? $"the step {stored.Name} is now another kind of step"
        : stored.Item is { } item ? _items[stored.DefinedName]?.Invoke(item)
        : null;
}
