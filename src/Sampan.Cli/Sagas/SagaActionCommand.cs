using System.CommandLine;
using System.Text.Json;
using Sampan.Cli.Connections;
using Sampan.Operations.Sagas;
using Sampan.Records;

namespace Sampan.Cli.Sagas;

/// <summary><c>sampan sagas retry</c>, <c>undo</c>, <c>refuse</c> and <c>resolve</c>.</summary>
internal static class SagaActionCommand
{
    // The owner can be slow or paused, and another instance then takes over at the end of its claim.
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(10);

    /// <summary>Creates the command for an action.</summary>
    /// <param name="connection">The options for the connection.</param>
    /// <param name="before">What was typed before the action, as in <c>sampan sagas transfer undo 4711</c>.</param>
    /// <param name="filter">The options that select several sagas.</param>
    /// <param name="kind">What the command requests.</param>
    /// <param name="description">What it does.</param>
    public static Command Create(
        ConnectionOptions connection, Argument<string[]> before, SagaFilter filter, SagaRequest kind,
        string description)
    {
        var saga = new Argument<string[]>("ID")
        {
            Description = "The ID of the saga. If several sagas have this ID, write the name before "
                + "it.",
            Arity = new ArgumentArity(0, 2),
        };
        var reason = ReasonOption("--reason", "The reason, which is stored with the saga.");
        reason.Required = kind.Action == SagaAction.Resolve || kind.NoEffect;
        var command = new Command(kind.Command, description) { saga, reason };
        var result = ResultOption();
        if (kind.Action == SagaAction.Resolve)
        {
            command.Add(result);
        }

        command.SetAction((parsed, cancellation) => connection.RunSagasAsync(parsed, async reader =>
        {
            var console = parsed.InvocationConfiguration;
            string[] words = [.. parsed.GetValue(before) ?? [], .. parsed.GetValue(saga) ?? []];
            var request = kind with
            {
                By = reader.Cluster.Author,
                Reason = parsed.GetValue(reason),
                At = reader.Cluster.Time.GetUtcNow(),
                Result = parsed.GetValue(result),
            };

            // Resolving and refusing are statements about one step, so they never apply to whatever step is current.
            var mistake = filter.IsUsed(parsed)
                ? filter.FindMistake(parsed, words, reason.Required ? [filter.Name, filter.Step] : [filter.Name])
                : words.Length == 0 ? "Required argument 'ID' missing. To select several sagas, use --name." : null;
            if (mistake is not null)
            {
                return await Running.FailAsync(console, mistake);
            }

            if (filter.IsUsed(parsed))
            {
                var sagas = await filter.ReadAsync(parsed, reader, cancellation);
                return await SagaBatch.RunAsync(
                    console, sagas, one => RequestAsync(reader, one, request, $"{one.Path}: ", cancellation),
                    cancellation);
            }

            var (found, problem) = await SagaChoice.FindAsync(reader, words, cancellation);
            var report = found is null
                ? (1, problem)
                : await RequestAsync(reader, found, request, string.Empty, cancellation);
            return await SagaBatch.PrintAsync(console, report);
        }));
        return command;
    }

    /// <summary>Creates an option for a text that must not be empty.</summary>
    public static Option<string?> ReasonOption(string name, string description)
    {
        var reason = new Option<string?>(name) { Description = description, HelpName = "text" };
        reason.Validators.Add(parsed =>
        {
            if (parsed.Tokens is [var token, ..] && string.IsNullOrWhiteSpace(token.Value))
            {
                parsed.AddError($"{name} is empty; say why.");
            }
        });
        return reason;
    }

    private static Option<JsonElement?> ResultOption() => new("--result")
    {
        Description = "The result of the step, if the step returns one.",
        HelpName = "json",
        CustomParser = parsed =>
        {
            var text = parsed.Tokens[0].Value;
            if (!SagaRequests.TryParseResult(text, out var result))
            {
                parsed.AddError($"--result is '{PlainText.Name(text)}'; it must be JSON, such as {{\"code\":7}}.");
            }

            return result;
        },
    };

    // Returns an exit code and a line. The label begins the lines that do not name the saga.
    private static async Task<(int Code, string Line)> RequestAsync(
        SagaReader reader, StoredSaga saga, SagaRequest request, string label, CancellationToken cancellation)
    {
        request = request with { Call = saga.Open?.Call };
        if (await SagaRequests.WriteAsync(saga, request) is { } problem)
        {
            return (1, problem);
        }

        if (!await saga.Records.HasInstanceAsync(CancellationToken.None))
        {
            return (0, $"{label}No instance of the application is running. The request is stored, and the next "
                + "instance carries it out.");
        }

        if (await new SagaRequests(reader).WaitUntilDoneAsync(saga, request, _patience, cancellation) is not { } now)
        {
            return (
                cancellation.IsCancellationRequested ? SagaBatch.InterruptedCode : 0,
                $"{label}The request is stored until {PlainText.Name(saga.Owner ?? "an instance")} carries it out.");
        }

        return ReportOf(now, request);
    }

    private static (int Code, string Line) ReportOf(StoredSaga saga, SagaRequest request)
    {
        var state = PlainText.Line(saga.Open switch
        {
            { WaitingFor: { } step } => $"waiting for {step}",
            { } open => $"{saga.State}, and calls {open.Call}",
            null => saga.State,
        });
        var verb = state is "succeeded" ? "has" : "is";

        // A saga that ends deletes a request that it has not seen. After a retry, that is what the operator wanted.
        var isMissed = saga.Ended is { } ended && ended.Operator?.At != request.At
            && request.Action != SagaAction.Retry;
        var why = request.Result is not null && string.Equals(saga.Open?.Call, request.Call, StringComparison.Ordinal)
            ? "has a result type that does not match --result"
            : "had continued before";
        return isMissed || (saga.Record?.Operator is { Refused: true } last && last.At == request.At)
            ? (1, $"{saga.Path} {why}, so the request was refused. It {verb} {state}.")
            : (0, $"{saga.Path} {verb} {state}.");
    }
}
