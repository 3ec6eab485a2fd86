using System.Text.Json;
using Sampan.Records;

namespace Sampan.Steps;

/// <summary>A step as the program describes it.</summary>
/// <param name="Record">What the cluster stores of it.</param>
/// <param name="Create">Creates its code from the services of the program.</param>
internal sealed record StepDefinition(SagaStepRecord Record, Func<IServiceProvider, IStepCode> Create)
{
    /// <summary>Whether the step is code of the program, and not an HTTP request.</summary>
    public bool IsCode { get; init; }

    /// <summary>Whether the step is a reservation, which is confirmed after all other steps.</summary>
    public bool HasConfirm { get; init; }

    /// <summary>Creates the function that finds what is lost of a stored item; null outside of a list.</summary>
    public Func<IServiceProvider, Func<JsonElement, string?>>? FindItemLoss { get; init; }

    /// <summary>The requests of the step; null if it sends none.</summary>
    public HttpRequests? Http { get; init; }

    /// <summary>Creates the type of the result; null if any JSON is accepted, or the step has no result.</summary>
    public Func<IServiceProvider, StepResultType>? Result { get; init; }

    /// <summary>The type of the value for which the step waits; null if its signal has none.</summary>
    public Type? SignalType { get; init; }

    /// <summary>Writes such a value. It throws if the JSON would lose a part of it.</summary>
    public Func<IServiceProvider, object, JsonElement>? WriteSignal { get; init; }

    /// <summary>How long one call can take; null for the limit of the saga.</summary>
    public TimeSpan? CallLimit { get; init; }

    /// <summary>The delays before the retries, of which the last one repeats; null for the default.</summary>
    public IReadOnlyList<TimeSpan>? RetryDelays { get; init; }
}
