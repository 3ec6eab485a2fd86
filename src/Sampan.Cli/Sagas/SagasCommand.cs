using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Operations.Sagas;
using Sampan.Records;

namespace Sampan.Cli.Sagas;

/// <summary><c>sampan sagas</c>: shows the transactions of .NET programs over several services.</summary>
internal static class SagasCommand
{
    private const string Table = "table", Json = "json";

    // For each name, the table selects its rows from this many open sagas, and as many with an alarm.
    private const int TableSagasMax = 1000;

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForServices();
        var filter = new SagaFilter();

        // The help of the actions would show it twice.
        var typed = new Argument<string[]>("SAGA") { Arity = new ArgumentArity(0, 2), Hidden = true };
        var command = new ExplainedCommand(
            "sagas",
            "Shows and repairs sagas: transactions that span services.",
            """
            `sampan sagas` lists the open sagas, starting with those that need an operator,
            and then the most recently finished sagas. `sampan sagas NAME` lists only the
            sagas with that name. `sampan sagas ID` shows the details of one saga.

            If several sagas have the same ID, write the name before the ID. This also works
            after a command such as `undo`. If several tenants use the ID, write ID@TENANT.
            Times are in UTC.

            --name, --state and --step select many open sagas. List the selection first,
            and then add a command such as `retry`.

            Examples:
              sampan sagas
              sampan sagas transfer 4711
              sampan sagas retry 4711
              sampan sagas undo transfer 4711
              sampan sagas refuse 4711 --reason "the account is closed"
              sampan sagas resolve 4711 --reason "refunded by hand"
              sampan sagas signal 4711 approval
              sampan sagas retry --name transfer --state failing --step deposit
            """)
        {
            typed,
            Create(SagaAction.Retry, "Retries the current step now, or continues a saga after a restore."),
            Create(SagaAction.Undo, "Undoes a saga. Every step that may have run must have an undo."),
            Create(
                SagaAction.Undo, "Abandons a step that had no effect, and undoes the earlier steps.", noEffect: true),
            Create(SagaAction.Resolve, "Marks the current step or undo as completed manually."),
            SagaSignalCommand.Create(connection, typed, filter),
            InboxScanCommand.Create(connection),
        };
        Show(connection, typed, filter, command);
        filter.AddTo(command);
        connection.AddTo(command);
        return command;

        Command Create(SagaAction action, string description, bool noEffect = false) => SagaActionCommand.Create(
            connection, typed, filter, new SagaRequest { Action = action, NoEffect = noEffect }, description);
    }

    private static void Show(ConnectionOptions connection, Argument<string[]> typed, SagaFilter filter, Command command)
    {
        var format = new Option<string>("--write-out", "-w")
        {
            Description = "The output format: table or json.",
            HelpName = "format",
            DefaultValueFactory = _ => Table,
        };
        format.AcceptOnlyFromAmong(Table, Json);
        command.Add(format);
        command.SetAction((parsed, cancellation) => connection.RunSagasAsync(parsed, async reader =>
        {
            var output = parsed.InvocationConfiguration.Output;
            var isJson = string.Equals(parsed.GetValue(format), Json, StringComparison.Ordinal);
            var words = parsed.GetValue(typed) ?? [];
            if (filter.IsUsed(parsed) && filter.FindMistake(parsed, words) is { } mistake)
            {
                return await Running.FailAsync(parsed.InvocationConfiguration, mistake);
            }

            var (sagas, omitted) = filter.IsUsed(parsed)
                ? (await filter.ReadAsync(parsed, reader, cancellation), 0)
                : await ReadAsync(reader, words, isJson ? int.MaxValue : TableSagasMax, cancellation);
            if (words.Length == 0 || sagas.Count > 0)
            {
                await SagasTable.WriteAsync(output, sagas, omitted, reader.Cluster.Time.GetUtcNow(), isJson);
                return 0;
            }

            var (saga, problem) = await SagaChoice.FindAsync(reader, words, cancellation);
            if (saga is null)
            {
                return await Running.FailAsync(parsed.InvocationConfiguration, problem);
            }

            await SagaDetails.WriteAsync(output, saga, reader.Cluster.Time.GetUtcNow(), isJson);
            return 0;
        }));
    }

    // Returns all sagas, or those with a name, and how many open ones the limit has omitted.
    private static async Task<(IReadOnlyList<StoredSaga> Sagas, long Omitted)> ReadAsync(
        SagaReader reader, string[] words, int limit, CancellationToken cancellation)
    {
        var names = words switch
        {
            [] => await reader.ReadNamesAsync(cancellation),
            [var name] when SagaKeys.IsName(name) => [name],
            _ => [],
        };
        var read = await Task.WhenAll(names.Select(one => reader.ReadAsync(one, limit, cancellation)));
        return ([.. read.SelectMany(one => one.Sagas).OrderBy(saga => saga.Rank)], read.Sum(one => one.Omitted));
    }
}
