using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Quotas;

namespace Sampan.Cli.Services;

/// <summary><c>sampan quotas</c>: shows the use of rate limits, and resets their counts.</summary>
internal static class QuotasCommand
{
    private const int PartitionsShownMax = 20;

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForServices();
        var list = List(connection);
        var command = new ExplainedCommand(
            "quotas",
            "Shows the use of rate limits, and resets their counts.",
            """
            Without a command, it lists all quotas with their rules and their use. To change
            a rule, change the application's configuration. Works with any etcd v3 server.

            Examples:
              sampan quotas
              sampan quotas list orders
              sampan quotas reset orders alice
            """)
        {
            list,
            Reset(connection),
        };
        command.Action = list.Action;
        connection.AddTo(command);
        return command;
    }

    private static Command List(ConnectionOptions connection)
    {
        var quota = new Argument<string?>("QUOTA") { Description = "Its name.", Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("list", "Lists all quotas, or the busiest partitions of one.") { quota };
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            async cluster =>
            {
                var (console, name) = (parsed.InvocationConfiguration, parsed.GetValue(quota));
                var quotas = await QuotaUse.ReadAsync(cluster, name, cancellation);
                if (name is not null && quotas.Count == 0)
                {
                    return await FailAsync(console, name);
                }

                await ShowAsync(console.Output, quotas);
                if (name is null)
                {
                    return 0;
                }

                if (quotas[0].Overflow is not { } marker)
                {
                    ShowBusiest(console.Output, quotas[0].Partitions);
                    return 0;
                }

                return await connection.RunStoreAsync(parsed, async store =>
                {
                    var prefix = new QuotaKeys(cluster.Connection.Root, quotas[0].Name).PrefixOf(marker);
                    var further = await FindBusiestAsync(store, prefix, cluster.Time, cancellation);
                    ShowBusiest(console.Output, [.. quotas[0].Partitions, .. further]);
                    return 0;
                });
            }));
        return command;
    }

    // The key-value store can have millions of partitions, so only the busiest ones are kept.
    private static async Task<IEnumerable<(string Name, long Used)>> FindBusiestAsync(
        KeyValueStore store, string prefix, TimeProvider time, CancellationToken cancellation)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var busiest = new PriorityQueue<string, long>();
        await foreach (var key in store.ScanAsync(prefix, cancellation: cancellation))
        {
            var record = PermitRecord.Parse(key.Value.Span);
            busiest.Enqueue(record.Partition ?? string.Empty, record.CountAt(now));
            if (busiest.Count > PartitionsShownMax)
            {
                busiest.Dequeue();
            }
        }

        return busiest.UnorderedItems.Where(one => one.Priority > 0).Select(one => (one.Element, one.Priority));
    }

    private static void ShowBusiest(TextWriter output, IReadOnlyList<(string Name, long Used)> partitions)
    {
        if (partitions.Count == 0)
        {
            return;
        }

        var table = Printing.Table("partition", "used");
        foreach (var (name, used) in partitions.OrderByDescending(one => one.Used).Take(PartitionsShownMax))
        {
            table.AddTexts(name, $"{used}");
        }

        Printing.Console(output).Write(table);
    }

    private static async Task ShowAsync(TextWriter output, List<QuotaUse> quotas)
    {
        if (quotas.Count == 0)
        {
            await Running.WriteLineAsync(output, "No application has used a quota.");
            return;
        }

        var table = Printing.Table("quota", "rule", "use", "partitions");
        foreach (var quota in quotas)
        {
            table.AddTexts(
                quota.Name,
                string.Join("; ", quota.Rules),
                quota.Use,
                quota.Overflow is null ? $"{quota.Partitions.Count}" : $"{quota.Partitions.Count} and more");
        }

        Printing.Console(output).Write(table);
    }

    private static Command Reset(ConnectionOptions connection)
    {
        var quota = new Argument<string>("QUOTA") { Description = "Its name." };
        var partition = new Argument<string?>("PARTITION")
        {
            Description = "A user, a tenant or an address. Without it, all counts are reset.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("reset", "Forgets the permits that a quota has given.") { quota, partition };
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            async cluster =>
            {
                var (console, name) = (parsed.InvocationConfiguration, parsed.GetRequiredValue(quota));
                if (await QuotaUse.ReadAsync(cluster, name, cancellation) is not [var found])
                {
                    return await FailAsync(console, name);
                }

                var only = parsed.GetValue(partition);
                if (await found.ResetAsync(cluster.Connection, only, cancellation))
                {
                    return await ReportResetAsync(console, name, only, isFound: true);
                }

                if (only is null || found.Overflow is not { } marker)
                {
                    return await ReportResetAsync(console, name, only, isFound: false);
                }

                var key = new QuotaKeys(cluster.Connection.Root, found.Name).Of(only, marker);
                return await connection.RunStoreAsync(
                    parsed,
                    async store =>
                        await ReportResetAsync(console, name, only, await store.DeleteAsync(key, cancellation)));
            }));
        return command;
    }

    private static async Task<int> ReportResetAsync(
        InvocationConfiguration console, string name, string? partition, bool isFound)
    {
        if (!isFound)
        {
            return await Running.FailAsync(console, $"The quota {name} has no partition {partition}.");
        }

        await Running.WriteLineAsync(
            console.Output, PlainText.Line($"The permits of {partition ?? "all callers"} in {name} are reset."));
        return 0;
    }

    private static Task<int> FailAsync(InvocationConfiguration console, string name) =>
        Running.FailAsync(console, $"There is no quota {name}. `sampan quotas` shows all.");
}
