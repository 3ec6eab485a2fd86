using System.Text.Json;

namespace Sampan.Steps;

/// <summary>The requests of a step and of its undo.</summary>
/// <param name="Run">The endpoint of the step.</param>
/// <param name="Undo">The endpoint of the undo.</param>
/// <param name="HasResult">Whether the answer of the step is its result.</param>
internal sealed record HttpRequests(Uri Run, Uri? Undo, bool HasResult)
{
    /// <summary>The endpoint that confirms a reservation; null for other steps.</summary>
    public Uri? Confirm { get; init; }

    /// <summary>The name of a client of the application; null for the client of all sagas.</summary>
    public string? Client { get; init; }

    /// <summary>Creates the function that writes the body; null if the body is the input.</summary>
    public Func<IServiceProvider, Func<JsonElement, SagaCall, string>>? Body { get; init; }

    /// <summary>The same for the undo; null if the undo has the body of the step.</summary>
    public Func<IServiceProvider, Func<JsonElement, SagaCall, string>>? UndoBody { get; init; }

    /// <summary>Creates the code that sends the requests.</summary>
    public IStepCode Create(IServiceProvider provider) => new HttpStep(
        StepClients.Require(provider, Client), this, Body?.Invoke(provider), (UndoBody ?? Body)?.Invoke(provider));
}
