using Sampan.Records;
using Sampan.Running;

namespace Sampan.Plan;

/// <summary>Derives the alarm of a saga from its record. Each text says what the operator does next.</summary>
internal static class SagaAlarms
{
    /// <summary>What an operator does with a saga of a restored backup.</summary>
    public const string RestoredText =
        "The cluster was restored from a backup. Compare the saga with its services, then retry or resolve it.";

    // Messages shorten long texts, and must still contain the command.
    private const int ReasonLengthMax = 200;

    /// <summary>The alarm of starts and signals that have committed, but can never take effect.</summary>
    public static string OutboxOf(SagaKeys keys) => $"sagas.{keys.Name}.outbox";

    /// <summary>Returns the alarm of a saga; null if it has none.</summary>
    public static SagaAlarm? Find(SagaKeys keys, string id, SagaRecord? record)
    {
        if (record is null or { HasEnded: true } or { Obstacle: null, Error: null })
        {
            return null;
        }

        var label = $"(saga {TenantIds.ShownIdOf(id, record)})";
        var saga = ArgumentsOf(keys, id, record);
        if (record.Obstacle is { } obstacle)
        {
            return new SagaAlarm(
                $"sagas.{keys.Name}.unknown",
                $"No running version of the program can continue it: {PlainText.Line(obstacle, ReasonLengthMax)} "
                + $"{label}. Start a version that can. Details: `sampan sagas {saga}`");
        }

        if (record.Paused)
        {
            return new SagaAlarm(
                $"sagas.{keys.Name}.restored",
                $"The cluster was restored from a backup {label}. Compare the saga with its services, then retry or "
                + $"resolve it. Details: `sampan sagas {saga}`");
        }

        var reason = PlainText.Line(record.Error, ReasonLengthMax);
        return new SagaAlarm(NameOf(keys, record), $"{reason} {label}. {AdviceFor(record, saga)}");
    }

    // All items of a list share the alarm of their step.
    private static string NameOf(SagaKeys keys, SagaRecord record)
    {
        var step = $"sagas.{keys.Name}.{record.Step.DefinedName}{(record.Step.Confirm ? ".confirm" : string.Empty)}";
        return AlarmKeys.NameOf(record.State == SagaState.Undoing ? $"{step}.undo" : step);
    }

    private static string AdviceFor(SagaRecord record, string saga)
    {
        var resolve = $"`sampan sagas resolve {saga} --reason TEXT`";
        var refuse = $"`sampan sagas refuse {saga} --reason TEXT`";
        var retry = $"`sampan sagas retry {saga}`";
        return record switch
        {
            // A retry would only find the record of the inbox.
            { Disputed: not null } =>
                $"Look at the service's data. If the call has taken effect: {resolve}, or `undo`. "
                + "Only if not: `refuse`",
            { Unverified: true, LastError: null } =>
                $"Look at the data of its services. If the saga was undone: {refuse}. If it was not: {retry}",
            { Behind: true, Step.Check: true } =>
                "The saga is from a backup, so its later steps may have run. If they have not: "
                + $"`sampan sagas undo {saga} --reason TEXT`. If they have: {resolve}",
            { WaitingFor: not null, LastError: null } =>
                $"An earlier step cannot be undone, so the saga keeps waiting. To continue without a signal: {resolve}",
            _ when SagaPlan.Refuse(record.Steps, SagaPosition.Of(record)) is null =>
                $"After a repair: {retry}. If it was done by hand: {resolve}",
            _ => $"After a repair: {retry}. If it has no effect and cannot succeed: {refuse}",
        };
    }

    // Operators paste the command into a shell, and the ID can come from a customer.
    private static string ArgumentsOf(SagaKeys keys, string key, SagaRecord record)
    {
        string[] ids = [TenantIds.ShownIdOf(key, record), $"{key}@{record.Uuid}"];
        var id = Array.Find(ids, text => text is not ['-' or '@', ..]
            && text.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '.' or '@'));
        return $"{keys.Name} {id ?? "ID"}{new AlarmKeys(keys.Root).RootOption}";
    }
}
