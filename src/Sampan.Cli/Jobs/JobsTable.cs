using System.Text;
using System.Text.Json;
using Sampan.Cli.Output;
using Sampan.Jobs;

namespace Sampan.Cli.Jobs;

/// <summary>The output of <c>sampan jobs list</c>.</summary>
internal static class JobsTable
{
    private static readonly JsonWriterOptions _readable = new() { Indented = true };

    private static readonly string[] _columns = ["scheduler", "trigger", "job", "state", "next", "last", "runs on"];

    // A narrow terminal does not show these.
    private static readonly string[] _dispensable = ["last", "scheduler", "job"];

    /// <summary>Writes the jobs as a table or as JSON.</summary>
    public static async Task WriteAsync(TextWriter output, IReadOnlyList<ScheduledJob> jobs, bool isJson)
    {
        if (isJson)
        {
            await Running.WriteJsonAsync(output, ToJson(jobs));
            return;
        }

        if (jobs.Count == 0)
        {
            await Running.WriteLineAsync(output, "No job is scheduled.");
            return;
        }

        var rows = jobs.Select(job => new[]
        {
            job.Scheduler,
            job.Trigger ?? "(none)",
            job.Job,
            job.IsUndeclared ? $"{job.State}, undeclared" : job.State ?? string.Empty,
            TextOf(job.Next),
            TextOf(job.Last),
            string.Join(", ", job.Running.Select(run => run.Instance)),
        }).ToList();
        Printing.WriteFitting(output, _columns, rows, _dispensable);
    }

    private static string TextOf(DateTimeOffset? time) => time is { } known
        ? Printing.Time(known.UtcTicks)
        : string.Empty;

    private static string ToJson(IReadOnlyList<ScheduledJob> jobs)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream, _readable))
        {
            writer.WriteStartArray();
            foreach (var job in jobs)
            {
                writer.WriteStartObject();
                writer.WriteString("scheduler", job.Scheduler);
                writer.WriteString("trigger", job.Trigger);
                writer.WriteString("job", job.Job);
                writer.WriteString("state", job.State);
                writer.WriteString("tenant", job.Tenant?.Name);
                writer.WriteBoolean("undeclared", job.IsUndeclared);
                Write(writer, "next", job.Next);
                Write(writer, "last", job.Last);
                writer.WriteStartArray("running");
                foreach (var run in job.Running)
                {
                    writer.WriteStartObject();
                    writer.WriteString("instance", run.Instance);
                    Write(writer, "since", run.Since);
                    writer.WriteEndObject();
                }

                writer.WriteEndArray();
                writer.WriteEndObject();
            }

            writer.WriteEndArray();
        }

        return Encoding.UTF8.GetString(stream.ToArray());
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
}
