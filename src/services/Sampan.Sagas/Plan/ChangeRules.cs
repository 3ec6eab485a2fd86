using Sampan.Records;

namespace Sampan.Plan;

/// <summary>Decides what a signal, a cancellation or the request of an operator changes in a record.</summary>
/// <remarks>
/// Such a change leaves a claim as it is. The owner finds the change with its next read or write, which fails.
/// </remarks>
internal static class ChangeRules
{
    /// <summary>The due time of a writer that does not know the time of the cluster.</summary>
    public static DateTimeOffset AtOnce => DateTimeOffset.UnixEpoch;

    /// <summary>Returns the record as due at a time, unless an instance has claimed it.</summary>
    public static SagaRecord Wake(SagaRecord record, DateTimeOffset now) =>
        record.Owner.Length > 0 || record.Due <= now ? record : record with { Due = now };

    /// <summary>Decides about a signal. The first one for a step counts.</summary>
    public static (SagaRecord? Next, SignalOutcome Outcome) Signal(
        SagaRecord? record, string step, SagaSignal signal, DateTimeOffset now)
    {
        if (record is null)
        {
            return (null, SignalOutcome.NotFound);
        }

        if (record.HasReplaced(signal.Uuid))
        {
            return (null, SignalOutcome.TooLate);
        }

        if (record.Signals?.GetValueOrDefault(step) is { } first)
        {
            var result = record.Results?.TryGetValue(step, out var value) == true ? value : first.Value;
            var agrees = signal.AgreesWith(first with { Value = signal.Value is null ? null : result });
            return (null, agrees ? SignalOutcome.Accepted : SignalOutcome.Conflict);
        }

        var position = FindWait(record, step);
        if (position < 0 && !record.HasEnded)
        {
            return (null, SignalOutcome.NotFound);
        }

        if (record.ShownState != SagaState.Running || record.Cancel is not null || record.Position > position)
        {
            return (null, SignalOutcome.TooLate);
        }

        var signaled = record.With(step, signal with { Uuid = record.Uuid });
        return (record.Position == position ? Wake(signaled, now) : signaled, SignalOutcome.Accepted);
    }

    /// <summary>Returns why a saga can never use a signal, as the end of a sentence; null if it can.</summary>
    public static string? FindMistake(SagaRecord? record, string step, SagaSignal signal)
    {
        if (record is not { HasEnded: false } || signal.Refusal is not null
            || FindWait(record, step) is not (>= 0 and var wait)
            || record.Signals?.ContainsKey(step) == true)
        {
            return null;
        }

        if (signal.Value is { } value)
        {
            return SagaJson.FindExcess(record, value);
        }

        return record.Steps[wait].Result ? $"the step {step} needs a value" : null;
    }

    /// <summary>Decides about a cancellation. The answer is whether the saga is undone, or will be.</summary>
    public static (SagaRecord? Next, bool IsUndone) Cancel(SagaRecord? record, string reason, DateTimeOffset now)
    {
        if (record is null or { State: SagaState.Succeeded })
        {
            return (null, false);
        }

        if (record.ShownState != SagaState.Running || record.Cancel is not null)
        {
            return (null, true);
        }

        return SagaPlan.Undo(record.Steps, SagaPosition.Of(record)) is null
            ? (null, false)
            : (Wake(record with { Cancel = reason }, now), true);
    }

    /// <summary>Returns the record with the request of an operator.</summary>
    public static SagaRecord Request(SagaRecord record, SagaRequest request) =>
        Wake(record with { Request = request }, AtOnce);

    private static int FindWait(SagaRecord record, string step) => record.Steps.ToList()
        .FindIndex(one => one.TakesSignal && string.Equals(one.Name, step, StringComparison.Ordinal));
}
