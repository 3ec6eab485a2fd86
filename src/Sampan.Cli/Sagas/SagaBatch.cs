using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Operations.Sagas;

namespace Sampan.Cli.Sagas;

/// <summary>Applies one command to many sagas. A saga that does not allow it does not stop the others.</summary>
internal static class SagaBatch
{
    /// <summary>The exit code after Ctrl-C.</summary>
    public const int InterruptedCode = 130;

    private const int SagasTogether = 64;

    /// <summary>Prints one line for each saga and a total. Returns the highest exit code.</summary>
    public static async Task<int> RunAsync(
        InvocationConfiguration console,
        IReadOnlyList<StoredSaga> sagas,
        Func<StoredSaga, Task<(int Code, string Line)>> act,
        CancellationToken cancellation)
    {
        if (sagas.Count == 0)
        {
            return await Running.FailAsync(console, "No open saga matches. `sampan sagas` shows all.");
        }

        var selected = string.Join(", ", sagas.Take(5).Select(saga => saga.Path)) + (sagas.Count > 5 ? ", ..." : null);
        var question = $"Selected sagas: {sagas.Count} ({PlainText.Line(selected)}). Change all of them?";
        if (!await Confirmation.AskAsync(question, console.Error, cancellation))
        {
            return await Running.FailAsync(console, Confirmation.Declined);
        }

        var codes = new List<int>();
        foreach (var some in sagas.Chunk(SagasTogether).TakeWhile(_ => !cancellation.IsCancellationRequested))
        {
            // If the cluster fails, the operator must still learn which sagas were changed.
            var acting = some.Select(act).ToArray();
            Task all = Task.WhenAll(acting);
            await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var done in acting.Where(one => one.IsCompletedSuccessfully))
            {
                codes.Add(await PrintAsync(console, await done));
            }

            await all;
        }

        await Running.WriteLineAsync(
            console.Output, $"The command was accepted for {codes.Count(code => code != 1)} of {sagas.Count} sagas.");
        return codes.Count < sagas.Count ? InterruptedCode : codes.Max();
    }

    /// <summary>Prints the line for one saga, as an error if the exit code is 1. Returns the exit code.</summary>
    public static async Task<int> PrintAsync(InvocationConfiguration console, (int Code, string Line) report)
    {
        var printing = report.Code == 1
            ? Running.FailAsync(console, report.Line)
            : Running.WriteLineAsync(console.Output, report.Line);
        await printing;
        return report.Code;
    }
}
