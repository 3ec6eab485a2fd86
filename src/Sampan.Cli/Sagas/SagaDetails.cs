using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Sampan.Cli.Output;
using Sampan.Operations.Sagas;
using Sampan.Records;

namespace Sampan.Cli.Sagas;

/// <summary>Everything about one saga, for <c>sampan sagas NAME ID</c>.</summary>
internal static class SagaDetails
{
    // An input has at most 64 KB, and grows by its indentation.
    private const int InputLengthMax = 256 * 1024;

    // People read the input, so letters are not escaped.
    private static readonly JsonWriterOptions _readable = new()
    {
        Indented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Writes the saga as tables or as JSON.</summary>
    public static async Task WriteAsync(TextWriter output, StoredSaga saga, DateTimeOffset now, bool isJson)
    {
        if (isJson)
        {
            await Running.WriteLineAsync(output, SagasTable.ToJson(writer => Write(writer, saga)));
            return;
        }

        var console = Printing.Console(output);
        var table = Printing.Table("saga", saga.Path);
        foreach (var (name, text) in Rows(saga, now))
        {
            if (text is { Length: > 0 })
            {
                table.AddTexts(name, PlainText.Line(text));
            }
        }

        console.Write(table);
        if (saga.Open is { } open)
        {
            console.Write(StepsOf(open));
        }

        if (saga.Whole is { } whole)
        {
            await Running.WriteLineAsync(output, "Input:");
            await Running.WriteLineAsync(output, PlainText.Lines(TextOf(whole.Input), InputLengthMax));
        }
    }

    private static Spectre.Console.Table StepsOf(SagaRecord open)
    {
        var steps = Printing.Table("step", "state", "undo");
        for (var i = 0; i < open.Steps.Count; i++)
        {
            var step = open.Steps[i];
            var undo = step.Undo ? "yes" : step.Check || step.Finally ? "not needed" : "no";
            steps.AddTexts(PlainText.Name(step.Name), StoredSaga.StateOf(open, i), undo);
        }

        return steps;
    }

    private static IEnumerable<(string Name, string? Text)> Rows(StoredSaga saga, DateTimeOffset now)
    {
        yield return ("state", saga.State);
        yield return ("tenant", saga.Tenant);
        yield return ("step", saga.Open?.Call);
        yield return ("error", saga.Error);
        yield return ("reason", saga.Record?.Reason);
        yield return ("owner", saga.Owner);
        yield return (
            saga.Open is null ? "ended" : "started",
            saga.At is { } at ? $"{Printing.Time(at.UtcTicks)}, {Amounts.Age(now - at)} ago" : null);
        yield return ("UUID", saga.Record?.Uuid);
        yield return ("operator", TextOf(saga.Record?.Operator));
        yield return ("requested", TextOf(saga.Record?.Request));
        if (saga.Open is { WaitingFor: not null } waiting && waiting.Step.Wait is { } timeout)
        {
            var waited = now - (waiting.Since ?? waiting.At);
            yield return ("waited", $"{Amounts.Age(waited)} of {Amounts.Age(timeout)}");
        }

        foreach (var (step, signal) in saga.Record?.Signals ?? [with(StringComparer.Ordinal)])
        {
            yield return ("signal", $"{step} by {signal.By ?? "the application"}, {Printing.Time(signal.At.UtcTicks)}"
                + (signal.Refusal is { } reason ? $", refused: {reason}" : string.Empty));
        }

        foreach (var (step, result) in saga.Record?.Results ?? [with(StringComparer.Ordinal)])
        {
            yield return ("result", $"{step}: {result.GetRawText()}");
        }
    }

    private static string? TextOf(SagaRequest? request) => request is null
        ? null
        : $"{request.Command} {request.Call} by {request.By}, "
            + $"{Printing.Time(request.At.UtcTicks)}{(request.Refused ? ", refused" : string.Empty)}"
            + (request.Reason is { } reason ? $": {reason}" : string.Empty);

    private static void Write(Utf8JsonWriter writer, StoredSaga saga)
    {
        writer.WriteStartObject();
        SagasTable.Write(writer, saga);
        writer.WriteString("uuid", saga.Record?.Uuid);
        writer.WriteStartArray("steps");
        for (var i = 0; i < (saga.Open?.Steps.Count ?? 0); i++)
        {
            writer.WriteStartObject();
            writer.WriteString("name", saga.Open?.Steps[i].Name);
            writer.WriteString("state", saga.Open is { } open ? StoredSaga.StateOf(open, i) : null);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteStartObject("results");
        foreach (var (step, result) in saga.Record?.Results ?? [with(StringComparer.Ordinal)])
        {
            writer.WritePropertyName(step);
            result.WriteTo(writer);
        }

        writer.WriteEndObject();
        if (saga.Whole is { } record)
        {
            writer.WritePropertyName("input");
            record.Input.WriteTo(writer);
        }

        writer.WriteEndObject();
    }

    private static string TextOf(JsonElement input)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream, _readable))
        {
            input.WriteTo(writer);
        }

        return Encoding.UTF8.GetString(stream.ToArray());
    }
}
