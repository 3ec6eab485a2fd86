using System.Globalization;
using System.Text;
using System.Text.Json;
using Sampan.Cli.Output;
using Sampan.Operations.Sagas;
using Sampan.Records;

namespace Sampan.Cli.Sagas;

/// <summary>The list of <c>sampan sagas</c>.</summary>
internal static class SagasTable
{
    // A table of 10,000 rows takes a second.
    private const int RowsMax = 200;

    // The details have the whole text.
    private const int ProblemLengthMax = 80;

    private static readonly JsonWriterOptions _readable = new() { Indented = true };

    private static readonly string[] _columns = ["name", "ID", "state", "step", "problem", "owner", "age"];

    // A narrow terminal omits the owner first. If that is not enough, the problems follow the table.
    private static readonly string[] _dispensable = ["owner", "problem"];

    /// <summary>Writes the sagas as a table or as JSON. The table mentions those that were omitted.</summary>
    public static async Task WriteAsync(
        TextWriter output, IReadOnlyList<StoredSaga> sagas, long omitted, DateTimeOffset now, bool isJson)
    {
        if (isJson)
        {
            await Running.WriteLineAsync(output, ToJson(writer =>
            {
                writer.WriteStartArray();
                foreach (var saga in sagas)
                {
                    writer.WriteStartObject();
                    Write(writer, saga);
                    writer.WriteEndObject();
                }

                writer.WriteEndArray();
            }));
            return;
        }

        if (sagas.Count == 0)
        {
            await Running.WriteLineAsync(output, "There is no saga.");
            return;
        }

        string[] columns = sagas.Any(saga => saga.Tenant is not null) ? [.. _columns, "tenant"] : _columns;
        var rows = sagas.Take(RowsMax).Select(saga => new[]
        {
            saga.Name,
            saga.Id,
            saga.State,
            saga.Open?.Call ?? string.Empty,
            PlainText.Line(saga.Problem, ProblemLengthMax),
            saga.Owner ?? string.Empty,
            saga.At is { } at ? Amounts.Age(now - at) : string.Empty,
            saga.Tenant ?? string.Empty,
        }.Take(columns.Length).Select(PlainText.Name).ToArray()).ToList();
        Printing.WriteFitting(output, columns, rows, _dispensable);
        var shown = Printing.Fitting(
            [columns, .. rows], _dispensable.Select(ColumnOf), Printing.Console(output).Profile.Width);
        var problem = ColumnOf("problem");
        foreach (var row in rows.Where(row => row[problem].Length > 0 && !shown.Contains(problem)))
        {
            await Running.WriteLineAsync(output, $"{row[0]} {row[1]}: {row[problem]}");
        }

        if (sagas.Count > RowsMax)
        {
            var more = string.Create(CultureInfo.InvariantCulture, $"{sagas.Count + omitted - RowsMax:N0} more");
            await Running.WriteLineAsync(output, $"{more}. `sampan sagas -w json` shows all.");
        }
    }

    /// <summary>Returns what a function writes.</summary>
    public static string ToJson(Action<Utf8JsonWriter> write)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream, _readable))
        {
            write(writer);
        }

        return Encoding.UTF8.GetString(stream.ToArray());
    }

    /// <summary>Writes the members that the list and the details have.</summary>
    public static void Write(Utf8JsonWriter writer, StoredSaga saga)
    {
        writer.WriteString("name", saga.Name);
        writer.WriteString("id", saga.Id);
        writer.WriteString("tenant", saga.Tenant);
        writer.WriteString("state", saga.State);
        writer.WriteString("step", saga.Open?.Call);
        writer.WriteString("error", saga.Error);
        writer.WriteString("reason", saga.Record?.Reason);
        writer.WriteString("owner", saga.Owner);
        Write(writer, "started", saga.Whole?.At);
        Write(writer, "ended", saga.Ended?.EndedAt);
        Write(writer, "operator", saga.Record?.Operator);
        Write(writer, "request", saga.Record?.Request);
    }

    private static void Write(Utf8JsonWriter writer, string name, DateTimeOffset? time)
    {
        if (time is { } known)
        {
            writer.WriteString(name, known);
        }
        else
        {
            writer.WriteNull(name);
        }
    }

    private static void Write(Utf8JsonWriter writer, string name, SagaRequest? request)
    {
        writer.WritePropertyName(name);
        if (request is null)
        {
            writer.WriteNullValue();
        }
        else
        {
            JsonSerializer.Serialize(writer, request, SagaJson.Readable.SagaRequest);
        }
    }

    private static int ColumnOf(string name) => Array.IndexOf(_columns, name);
}
