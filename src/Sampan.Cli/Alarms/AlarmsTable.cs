using System.Globalization;
using System.Text;
using System.Text.Json;
using Sampan.Cli.Output;
using Sampan.Receivers;

namespace Sampan.Cli.Alarms;

/// <summary>The output of <c>sampan alarms</c>.</summary>
internal static class AlarmsTable
{
    private static readonly JsonWriterOptions _readable = new() { Indented = true };

    /// <summary>Writes the alarms as a table or as JSON.</summary>
    public static async Task WriteAsync(TextWriter output, IReadOnlyList<Alarm> alarms, bool isJson)
    {
        if (isJson)
        {
            await Running.WriteLineAsync(output, ToJson(alarms));
            return;
        }

        if (alarms.Count == 0)
        {
            await Running.WriteLineAsync(output, "There is no alarm.");
            return;
        }

        var table = Printing.Table("alarm", "causes", "text", "acknowledged by");
        foreach (var alarm in alarms)
        {
            table.AddTexts(
                alarm.Name,
                alarm.Count.ToString(CultureInfo.InvariantCulture),
                string.Join("; ", alarm.Items.Select(item => AlarmText.Plain(item.Text))),
                AlarmText.Plain(alarm.Acknowledgement is { } one ? $"{one.By} {one.Note}" : string.Empty));
        }

        Printing.Console(output).Write(table);
    }

    private static string ToJson(IReadOnlyList<Alarm> alarms)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream, _readable))
        {
            writer.WriteStartArray();
            foreach (var alarm in alarms)
            {
                writer.WriteStartObject();
                writer.WriteString("name", alarm.Name);
                writer.WriteNumber("count", alarm.Count);
                writer.WriteStartArray("items");
                foreach (var item in alarm.Items)
                {
                    writer.WriteStartObject();
                    writer.WriteString("name", item.Name);
                    writer.WriteString("text", item.Text);
                    writer.WriteEndObject();
                }

                writer.WriteEndArray();
                writer.WriteString("acknowledgedBy", alarm.Acknowledgement?.By);
                writer.WriteString("note", alarm.Acknowledgement?.Note);
                writer.WriteEndObject();
            }

            writer.WriteEndArray();
        }

        return Encoding.UTF8.GetString(stream.ToArray());
    }
}
