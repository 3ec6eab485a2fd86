using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Npgsql;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Operations.Sagas;
using Sampan.Sharding.Administration;

namespace Sampan.Cli.Sagas;

/// <summary><c>sampan sagas scan-inboxes</c>: lists the sagas that a restore has lost.</summary>
internal static class InboxScanCommand
{
    // The UUID of a saga begins with its start. The step of a message has a dot between its topic and its group.
    private const string IsOfSaga =
        @"saga ~ '^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f-]{21}$' AND step ~ '^[\w-]+(\.\d+)?(\.confirm)?(/@\w+)?$'";

    // The clock of an application can be behind that of the cluster.
    private static readonly TimeSpan _margin = TimeSpan.FromMinutes(1);

    /// <summary>Creates the command.</summary>
    public static Command Create(ConnectionOptions connection)
    {
        var databases = new Argument<string[]>("DATABASE")
        {
            Description = "The connection string of a PostgreSQL database. PGPASSWORD can have the password.",
            Arity = ArgumentArity.OneOrMore,
        };
        var since = new Option<DateTimeOffset>("--since")
        {
            Description = "The time of the backup, which `sampan backup status` shows. Without a zone, it is in UTC.",
            HelpName = "time",
            Required = true,
            CustomParser = ParseTime,
        };
        var command = new ExplainedCommand(
            "scan-inboxes",
            "Lists the sagas that a restore has lost, with their steps.",
            """
            Reads the inboxes in all schemas of the databases, and lists the sagas that
            began after the backup and that the cluster does not know. Changes nothing.

            Example:
              sampan sagas scan-inboxes --since "2027-01-02 03:00:00Z" \
                "Host=db;Database=bank_a" "Host=db;Database=bank_b"
            """)
        {
            databases, since,
        };
        command.SetAction((parsed, stop) => connection.RunSagasAsync(parsed, reader => ScanAsync(
            parsed.InvocationConfiguration, reader, parsed.GetValue(databases) ?? [], parsed.GetValue(since), stop)));
        return command;
    }

    private static DateTimeOffset ParseTime(ArgumentResult parsed)
    {
        var text = parsed.Tokens[0].Value;
        if (!DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            || text.Trim() is not ['2', _, _, _, '-', ..])
        {
            parsed.AddError($"--since is '{PlainText.Name(text)}'; it must be a time like 2027-01-02 03:00:00Z.");
        }

        return time;
    }

    private static async Task<int> ScanAsync(
        InvocationConfiguration console,
        SagaReader reader,
        string[] databases,
        DateTimeOffset since,
        CancellationToken stop)
    {
        List<string[]> rows = [];
        try
        {
            foreach (var database in databases)
            {
                rows.AddRange(await ReadAsync(new NpgsqlConnectionStringBuilder(database), since - _margin, stop));
            }
        }
        catch (ShardsException failure)
        {
            return await Running.FailAsync(console, failure.Message);
        }
        catch (ArgumentException)
        {
            // The text can contain a password.
            return await Running.FailAsync(console, "A DATABASE is wrong; write it like Host=db;Database=bank.");
        }

        // A saga is stored before its first step, so this order lists none that starts meanwhile.
        var known = await reader.ReadUuidsAsync(since - (2 * _margin), stop);
        var lost = rows.Where(row => !known.Contains(row[1])).OrderBy(row => row[0], StringComparer.Ordinal)
            .GroupBy(row => row[1], StringComparer.Ordinal).ToList();
        foreach (var saga in lost)
        {
            var steps = string.Join(", ", saga.Select(row => PlainText.Line(row[2])));
            await Running.WriteLineAsync(console.Output, $"{saga.First()[0].Split('.')[0]}Z  {saga.Key}  {steps}");
        }

        await Running.WriteLineAsync(console.Output, $"Sagas that the cluster does not know: {lost.Count}.");
        return 0;
    }

    // Returns the time, the saga and a description of each row.
    private static async Task<List<string[]>> ReadAsync(
        NpgsqlConnectionStringBuilder settings, DateTimeOffset since, CancellationToken stop)
    {
        await using var session = await DbSession.OpenAsync($"{settings.Host}", settings, createSource: null, stop);
        var database = session.Connection.Database;
        var schemas = await session.ListAsync(
            "SELECT schemaname::text FROM pg_tables WHERE tablename = 'sampan_inbox'");
        List<string[]> rows = schemas.Count > 0 ? [] : throw new ShardsException($"{database} has no sampan_inbox.");
        foreach (var schema in schemas)
        {
            var found = await session.ListAsync(
                $"""
                SELECT concat(to_char(time AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US'), '|', saga, '|', step, ' ',
                    state, ' in ', {DbSession.Text(schema is "public" ? database : $"{database}.{schema}")})
                FROM {DbSession.Name(schema)}.sampan_inbox
                WHERE saga COLLATE "C" >= '{Guid.CreateVersion7(since).ToString()[..13]}' AND {IsOfSaga}
                """);
            rows.AddRange(found.Select(row => row.Split('|', 3)));
        }

        return rows;
    }
}
