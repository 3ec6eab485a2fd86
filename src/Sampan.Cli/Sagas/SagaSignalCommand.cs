using System.CommandLine;
using Sampan.Cli.Connections;
using Sampan.Operations.Sagas;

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
        command.SetAction((parsed, cancellation) => connection.RunSagasAsync(parsed, async reader =>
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

            var requests = new SagaRequests(reader);
            var refusal = parsed.GetValue(refuse);
            if (parsed.GetValue(filter.Step) is { } step)
            {
                var sagas = await filter.ReadAsync(parsed, reader, cancellation);
                return await SagaBatch.RunAsync(
                    console, sagas, one => requests.SignalAsync(one, step, refusal), cancellation);
            }

            var (saga, problem) = await SagaChoice.FindAsync(reader, words[..^1], cancellation);
            var report = saga is null
                ? (1, problem)
                : await requests.SignalAsync(saga, words[^1], refusal);
            return await SagaBatch.PrintAsync(console, report);
        }));
        return command;
    }
}
