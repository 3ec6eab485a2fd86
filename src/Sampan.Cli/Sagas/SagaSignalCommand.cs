using System.CommandLine;
using Sampan.Cli.Connections;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Cli.Sagas;

/// <summary><c>sampan sagas signal</c>.</summary>
internal static class SagaSignalCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create(ConnectionOptions connection, Argument<string[]> before, SagaFilter filter)
    {
        var typed = new Argument<string[]>("ID STEP")
        {
            Description = "The ID of the saga and its waiting step. If several sagas have this ID, write the name "
                + "before it.",
            Arity = new ArgumentArity(0, 3),
        };
        var refuse = SagaActionCommand.ReasonOption("--refuse", "Refuses the step for this reason.");
        var command = new Command("signal", "Sends the signal that a step waits for.") { typed, refuse };
        command.SetAction((parsed, cancellation) => connection.RunAsync(parsed, async cluster =>
        {
            var console = parsed.InvocationConfiguration;
            string[] words = [.. parsed.GetValue(before) ?? [], .. parsed.GetValue(typed) ?? []];
            var mistake = filter.IsUsed(parsed) ? filter.FindMistake(parsed, words, filter.Name, filter.Step)
                : words.Length < 2 ? "Write the ID and the step, as in `sampan sagas signal 4711 approval`."
                : null;
            if (mistake is not null)
            {
                return await Running.FailAsync(console, mistake);
            }

            var signal = new SagaSignal
            {
                Refusal = parsed.GetValue(refuse) is { } reason ? PlainText.Line(reason) : null,
                By = PlainText.Name(cluster.Author),
                At = cluster.Time.GetUtcNow(),
            };
            if (parsed.GetValue(filter.Step) is { } step)
            {
                var sagas = await filter.ReadAsync(parsed, cluster.Connection, cancellation);
                return await SagaBatch.RunAsync(
                    console, sagas, one => SendAsync(cluster, one, step, signal), cancellation);
            }

            var (saga, problem) = await SagaChoice.FindAsync(cluster.Connection, words[..^1], cancellation);
            var report = saga is null
                ? (1, problem)
                : await SendAsync(cluster, saga, words[^1], signal);
            return await SagaBatch.PrintAsync(console, report);
        }));
        return command;
    }

    // An interruption must not hide whether the signal was written.
    private static async Task<(int Code, string Line)> SendAsync(
        ClusterAccess cluster, StoredSaga saga, string step, SagaSignal signal)
    {
        if ((saga.Open?.Uuid ?? saga.Ended?.Uuid) is not { } uuid)
        {
            return (1, $"{saga.Path} has a record that this version cannot read.");
        }

        var keys = new SagaKeys(cluster.Connection.Root, saga.Name);
        var outcome = await new SignalSender(new ConnectedCluster(cluster.Connection), keys)
            .SendAsync(saga.Id, step, signal with { Uuid = uuid }, CancellationToken.None);
        var waits = (saga.Open?.Steps ?? []).Where(one => one.Wait is not null).Select(one => one.Name);
        var name = PlainText.Name(step);
        var (kind, opposite) = signal.Refusal is null ? ("signal", "refused") : ("refusal", "accepted");
        return outcome switch
        {
            SignalOutcome.Accepted => (0, $"The {kind} for {name} of {saga.Path} is stored."),
            SignalOutcome.Conflict => (1, $"An earlier signal has {opposite} {name} of {saga.Path}."),
            SignalOutcome.TooLate => (1, $"{saga.Path} no longer waits for {name}."),
            _ => (1, $"{saga.Path} has no waiting step {name}. Its waiting steps: "
                + $"{PlainText.Line(string.Join(", ", waits.DefaultIfEmpty("none")))}."),
        };
    }
}
