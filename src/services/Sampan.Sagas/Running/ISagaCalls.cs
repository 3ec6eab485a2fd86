using System.Text.Json;
using Sampan.Plan;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>Calls the steps of sagas.</summary>
internal interface ISagaCalls
{
    /// <summary>The options with which results are read; null for the defaults.</summary>
    JsonSerializerOptions? Json => null;

    /// <summary>Whether <see cref="CallOutcome.AfterLostAnswer"/> applies. DTM has rules of its own.</summary>
    bool DoubtsRefusedRetries => false;

    /// <summary>Whether services refuse a step that was undone, which <see cref="RestoredPlan"/> needs.</summary>
    bool RefusesUndoneSteps => true;

    /// <summary>The delays before the retries of the current call; null for the default.</summary>
    IReadOnlyList<TimeSpan>? RetryDelaysOf(SagaRecord record) => null;

    /// <summary>Returns why this version of the program cannot execute a stored saga; null if it can.</summary>
    string? FindObstacle(SagaRecord record);

    /// <summary>Returns the steps that the program has added since a saga began.</summary>
    Func<SagaRecord, string[]>? FindAdded => null;

    /// <summary>The part of an input that must be equal when a request repeats the ID of a saga.</summary>
    JsonElement IdentityOf(JsonElement input) => input;

    /// <summary>Returns a stored input as this version would write it, for example with added properties.</summary>
    JsonElement Rewrite(JsonElement stored) => stored;

    /// <summary>How long the call at the position of this saga can take; null for the default.</summary>
    TimeSpan? CallLimitOf(SagaRecord record) => null;

    /// <summary>
    /// How long this saga tries to execute its steps, if it has a time limit of its own. It can be infinite.
    /// </summary>
    TimeSpan? TimeLimitOf(SagaRecord record) => null;

    /// <summary>
    /// Calls a step or its undo once. Only throws if <paramref name="stop"/> was canceled.
    /// </summary>
    Task<CallOutcome> CallAsync(SagaEntry saga, SagaPosition at, CancellationToken stop);
}
