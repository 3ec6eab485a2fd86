using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Records;
using Sampan.Steps;

namespace Sampan;

// The steps that make no call. A saga at such a step takes no memory.
public sealed partial class SagaBuilder<T>
{
    /// <summary>
    /// A step that waits for a signal. After a refusal or the timeout, the saga is undone. If an earlier step has no
    /// undo, the saga raises an alarm instead, and keeps waiting.
    /// </summary>
    /// <param name="name">The name of the step and of its signal.</param>
    /// <param name="timeout">How long it waits.</param>
    public SagaBuilder<T> WaitFor(string name, TimeSpan timeout) => AddWait(new() { Name = name, Wait = timeout });

    /// <summary>The same for a signal with a value, which later steps and the caller read as the result.</summary>
    /// <typeparam name="TValue">The value.</typeparam>
    public SagaBuilder<T> WaitFor<TValue>(string name, TimeSpan timeout)
    {
        AddWait(new() { Name = name, Wait = timeout, Result = true });

        // New options build their metadata again, which takes long.
        var types = new ConditionalWeakTable<IServiceProvider, JsonTypeInfo<TValue>>();
        _steps[^1] = _steps[^1] with
        {
            Result = provider => StepResultType.Of<TValue>(name, provider),
            SignalType = typeof(TValue),
            WriteSignal = (provider, value) => JsonElement.Parse(
                JsonSerializer.SerializeToUtf8Bytes((TValue)value, types.GetValue(provider, SignalTypeOf)),
                new JsonDocumentOptions { MaxDepth = SagaJson.ResultDepthMax }),
        };
        return this;

        JsonTypeInfo<TValue> SignalTypeOf(IServiceProvider provider) =>
            SampanSagaExtensions.WholeTypeOf<TValue>($"The signal for the step \"{name}\"", provider);
    }

    /// <summary>
    /// Lets the saga continue when the preceding wait times out. Later steps find that out with
    /// <see cref="SagaResults.HasTimedOut"/>.
    /// </summary>
    public SagaBuilder<T> ContinueOnTimeout()
    {
        if (_steps is not [.., { Record.TakesSignal: true } last])
        {
            throw new InvalidOperationException("ContinueOnTimeout must follow WaitFor.");
        }

        _steps[^1] = last with { Record = last.Record with { Continues = true } };
        return this;
    }

    /// <summary>A step that only lets time pass.</summary>
    /// <param name="name">The name, unique in the saga.</param>
    /// <param name="duration">How long it takes.</param>
    public SagaBuilder<T> Delay(string name, TimeSpan duration) =>
        AddWait(new() { Name = name, Wait = duration, Delay = true });

    private SagaBuilder<T> AddWait(SagaStepRecord step) =>
        Add(step with { Check = true }, _ => throw new InvalidOperationException("A wait has no code."));
}
