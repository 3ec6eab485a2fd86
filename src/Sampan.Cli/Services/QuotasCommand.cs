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
                if (name is not null && quotas[0].Partitions.Count > 0)
                {
                    var table = Printing.Table("partition", "used");
                    quotas[0].Partitions.Take(PartitionsShownMax).ToList()
                        .ForEach(one => table.AddTexts(one.Name, $"{one.Used}"));
                    Printing.Console(console.Output).Write(table);
                }

                return 0;
            }));
        return command;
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
                quota.Demands.Count > 0
                    ? $"{quota.Demands.Sum()} requested per second, instances: {quota.Demands.Count}"
                    : $"{quota.Used}",
                $"{quota.Partitions.Count}");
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
                if (!await found.ResetAsync(cluster.Connection, only, cancellation))
                {
                    return await Running.FailAsync(console, $"The quota {name} has no partition {only}.");
                }

                await Running.WriteLineAsync(
                    console.Output, PlainText.Line($"The permits of {only ?? "all callers"} in {name} are reset."));
                return 0;
            }));
        return command;
    }

    private static Task<int> FailAsync(InvocationConfiguration console, string name) =>
        Running.FailAsync(console, $"There is no quota {name}. `sampan quotas` shows all.");
}
