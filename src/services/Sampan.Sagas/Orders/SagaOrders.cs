using Sampan.Records;
using Sampan.Running;
using Sampan.Steps;

namespace Sampan.Orders;

/// <summary>Checks and describes the starts and signals of one saga. It needs no cluster. Any thread.</summary>
internal sealed class SagaOrders<T>(
    SagaDefinition definition,
    SagaInput<T> json,
    Func<T, IReadOnlyList<SagaStepRecord>> select,
    CurrentTenant tenants,
    TimeProvider time)
{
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
        return SagaStarter.Describe(select(input), json.Write(input), tenants.Find(), time);
    }

    /// <summary>Describes a signal of the calling code. The refusal is null if the saga continues.</summary>
    public SagaOrder Signal(string id, string step, string? refusal)
    {
        var waits = definition.Steps.Where(one => one.Record.Wait is not null).Select(one => one.Record.Name).ToList();
        if (!waits.Contains(step, StringComparer.Ordinal))
        {
            throw new ArgumentException(
                $"The step is \"{PlainText.Name(step)}\"; it must be one that waits for a signal. The saga "
                + $"\"{Name}\" has {string.Join(", ", waits.DefaultIfEmpty("none"))}.",
                nameof(step));
        }

        return new SagaOrder
        {
            Name = Name,
            Id = SagaStarter.Checked(id),
            Step = step,
            Refusal = refusal is null ? null : PlainText.Line(refusal),
            Tenant = tenants.Find()?.ToString(),
            At = time.GetUtcNow(),
        };
    }
}
