using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Records;
using Sampan.Running;
using Sampan.Steps;

namespace Sampan.Orders;

/// <summary>Checks and describes the starts and signals of one saga. It needs no cluster. Any thread.</summary>
internal sealed class SagaOrders<T>(
    SagaDefinition definition,
    SagaInput<T> json,
    Func<T, IReadOnlyList<SagaStepRecord>> select,
    IServiceProvider services)
{
    private readonly CurrentTenant _tenants = services.GetRequiredService<CurrentTenant>();
    private readonly TimeProvider _time = Transactional.TransactionServices.TimeOf(services);

    /// <summary>The name of the saga.</summary>
    public string Name => definition.Name;

    /// <summary>How the input is stored.</summary>
    public SagaInput<T> Input => json;

    /// <summary>Describes a new saga of the calling code. The ID is null if the caller has chosen none.</summary>
    public SagaOrder Start(T input, string? id) => new() { Name = Name, Id = id, Start = Describe(input) };

    /// <summary>Returns the record of a new saga of the calling code.</summary>
    public SagaRecord Describe(T input)
    {
        ArgumentNullException.ThrowIfNull(input);
        return SagaStarter.Describe(select(input), json.Write(input), _tenants.Find(), _time);
    }

    /// <summary>Describes a signal of the calling code. The refusal is null if the saga continues.</summary>
    public SagaOrder Signal(string id, string step, string? refusal)
    {
        if (WaitOf(step).SignalType is { } type && refusal is null)
        {
            throw new ArgumentException(
                $"The signal for the step \"{step}\" needs a value of {type.Name}.", nameof(step));
        }

        return Describe(id, step) with { Refusal = refusal is null ? null : PlainText.Line(refusal) };
    }

    /// <summary>Describes a signal with a value.</summary>
    public SagaOrder SignalWith<TValue>(string id, string step, TValue value)
    {
        ArgumentNullException.ThrowIfNull(value);
        var wait = WaitOf(step);
        if (wait is not { SignalType: { } type, WriteSignal: { } write } || !type.IsInstanceOfType(value))
        {
            throw new ArgumentException(
                $"The value of the signal is a {value.GetType().Name}; the step \"{step}\" takes "
                + $"{(wait.SignalType is { } wanted ? $"a {wanted.Name}" : "none")}.",
                nameof(value));
        }

        var written = write(services, value);
        return SagaJson.FindExcess(new SagaRecord { Input = JsonElement.Parse("0") }, written) is { } excess
            ? throw new ArgumentException($"The value of the signal is too large: {excess}.", nameof(value))
            : Describe(id, step) with { Value = written };
    }

    private SagaOrder Describe(string id, string step) => new()
    {
        Name = Name,
        Id = SagaStarter.Checked(id),
        Step = step,
        Tenant = _tenants.Find()?.ToString(),
        At = _time.GetUtcNow(),
    };

    private StepDefinition WaitOf(string step)
    {
        var waits = definition.Steps.Where(one => one.Record.TakesSignal).ToList();
        return waits.Find(one => string.Equals(one.Record.Name, step, StringComparison.Ordinal))
            ?? throw new ArgumentException(
                $"The step is \"{PlainText.Name(step)}\"; it must be one that waits for a signal. The saga "
                + $"\"{Name}\" has {string.Join(", ", waits.Select(one => one.Record.Name).DefaultIfEmpty("none"))}.",
                nameof(step));
    }
}
