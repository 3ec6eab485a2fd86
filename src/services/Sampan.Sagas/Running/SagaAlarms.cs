using Sampan.Plan;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>The names and texts of the alarms of sagas. Each text says what the operator does next.</summary>
internal static class SagaAlarms
{
    /// <summary>What an operator does with a saga of a restored backup.</summary>
    public const string RestoredText =
        "The cluster was restored from a backup. Compare the saga with its services, then retry or resolve it.";

    // Messages shorten long texts, and must still contain the command.
    private const int ReasonLengthMax = 200;

    /// <summary>The alarm of the current step, or of its undo.</summary>
    public static string Of(SagaKeys keys, SagaRecord record)
    {
        // All items of a list share the alarm of their step.
        var current = record.Steps[record.Position];
        var step = $"sagas.{keys.Name}.{current.DefinedName}{(current.Confirm ? ".confirm" : string.Empty)}";
        return record.State == SagaState.Undoing ? $"{step}.undo" : step;
    }

    /// <summary>The alarm of sagas whose steps no running version of the program has.</summary>
    public static string UnknownOf(SagaKeys keys) => $"sagas.{keys.Name}.unknown";

    /// <summary>The alarm of starts and signals that have committed, but can never take effect.</summary>
    public static string OutboxOf(SagaKeys keys) => $"sagas.{keys.Name}.outbox";

    /// <summary>The alarm of sagas that are older than the services.</summary>
    public static string RestoredOf(SagaKeys keys) => $"sagas.{keys.Name}.restored";

    /// <summary>The text for a step or an undo that keeps failing.</summary>
    public static string FailureText(SagaKeys keys, OpenSaga saga, string reason)
    {
        var (record, name) = (saga.Record, ArgumentsOf(keys, saga));
        var last = SagaPlan.Refuse(record.Steps, new SagaPosition(record.State, record.Position)) is null
            ? $"If it was done by hand: `sampan sagas resolve {name} --reason TEXT`"
            : $"If it has no effect and cannot succeed: `sampan sagas refuse {name} --reason TEXT`";
        return $"{PlainText.Line(reason, ReasonLengthMax)} {Label(saga)}. "
            + $"After a repair: `sampan sagas retry {name}`. {last}";
    }

    /// <summary>The text for a call whose answer contradicts its inbox. A retry would only find the record.</summary>
    public static string DisputeText(SagaKeys keys, OpenSaga saga, string reason) =>
        $"{PlainText.Line(reason, ReasonLengthMax)} {Label(saga)}. Look at the service's data. If the call has taken "
        + $"effect: `sampan sagas resolve {ArgumentsOf(keys, saga)} --reason TEXT`, or `undo`. Only if not: `refuse`";

    /// <summary>The text for a restored saga that would be undone, although its later steps may have run.</summary>
    public static string BehindText(SagaKeys keys, OpenSaga saga, string reason) =>
        $"{PlainText.Line(reason, ReasonLengthMax)} {Label(saga)}. The saga is from a backup, so its later steps may "
        + $"have run. If they have not: `sampan sagas undo {ArgumentsOf(keys, saga)} --reason TEXT`. If they have: "
        + $"`sampan sagas resolve {ArgumentsOf(keys, saga)} --reason TEXT`";

    /// <summary>The text for a restored saga that cannot find out whether it was undone.</summary>
    public static string DoubtText(SagaKeys keys, OpenSaga saga, string reason) =>
        $"{reason} {Label(saga)}. Look at the data of its services. If the saga was undone: "
        + $"`sampan sagas refuse {ArgumentsOf(keys, saga)} --reason TEXT`. If it was not: "
        + $"`sampan sagas retry {ArgumentsOf(keys, saga)}`";

    /// <summary>The text for a saga of a restored backup.</summary>
    public static string RestoredTextOf(SagaKeys keys, OpenSaga saga) =>
        $"The cluster was restored from a backup {Label(saga)}. Compare the saga with its services, then retry or "
        + $"resolve it. Details: `sampan sagas {ArgumentsOf(keys, saga)}`";

    /// <summary>The text for a saga that no running version of the program can execute.</summary>
    public static string UnknownText(SagaKeys keys, OpenSaga saga, string obstacle) =>
        $"No running version of the program can continue it: {PlainText.Line(obstacle, ReasonLengthMax)} "
        + $"{Label(saga)}. Start a version that can. Details: `sampan sagas {ArgumentsOf(keys, saga)}`";

    private static string Label(OpenSaga saga) => $"(saga {TenantIds.ShownIdOf(saga)})";

    // Operators paste the command into a shell, and the ID can come from a customer.
    private static string ArgumentsOf(SagaKeys keys, OpenSaga saga)
    {
        string[] ids = [TenantIds.ShownIdOf(saga), $"{saga.Id}@{saga.Record.Uuid}"];
        var id = Array.Find(ids, text => text is not ['-' or '@', ..]
            && text.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '.' or '@'));
        return $"{keys.Name} {id ?? "ID"}{(keys.Root is "/sampan" ? string.Empty : $" --root {keys.Root}")}";
    }
}
