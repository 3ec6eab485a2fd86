using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Plan;
using Sampan.Steps;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>The step of a saga that sends its input as a message.</summary>
internal sealed class SendStep<T>(MessageSender sender, JsonTypeInfo<T> json, string topic, Func<T, string?>? key)
    : IStepCode
{
    /// <inheritdoc/>
    public async Task<CallOutcome> CallAsync(JsonElement input, SagaCall call, CancellationToken stop)
    {
        var failure = await Failures.OfAsync(SendAsync(input, call, stop)).ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();
        return failure is null
            ? new CallOutcome(CallResult.Done, string.Empty)
            : new CallOutcome(CallResult.Unknown, $"cannot send to {topic}: {failure.Message}");
    }

    private async Task SendAsync(JsonElement input, SagaCall call, CancellationToken stop)
    {
        var value = input.Deserialize(json)
            ?? throw new InvalidOperationException($"The input of the saga is null, and not a {typeof(T).Name}.");
        var options = new MessageOptions { Id = $"{call.Saga}/{call.Step}", IsIdUnique = true };
        await sender.SendAsync(topic, value, key?.Invoke(value), options, stop).ConfigureAwait(false);
    }
}
