using System.Text.Json;
using Sampan.Plan;
using Sampan.Steps;

namespace Sampan.Simulation.Sagas;

/// <summary>A step that calls a simulated service.</summary>
internal sealed class ServiceStep(SimulatedServices services, ProgramClock clock, bool isCheck) : IStepCode
{
    /// <inheritdoc/>
    public Task<CallOutcome> CallAsync(JsonElement input, SagaCall call, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var answered = new TaskCompletionSource<CallOutcome>();
        services.Send(call, isCheck, outcome => clock.Run(() => answered.TrySetResult(outcome)));
        return answered.Task.WaitAsync(stop);
    }
}
