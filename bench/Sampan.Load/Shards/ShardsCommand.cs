using System.CommandLine;
using Sampan.Load.Kit;

namespace Sampan.Load.Shards;

/// <summary>Measures the figures that are required of shards of PostgreSQL.</summary>
internal static class ShardsCommand
{
    /// <summary>Returns the command.</summary>
    public static Command Command()
    {
        var only = Figures.Only(["npgsql", "kill", "moves", "pgbouncer"]);
        var moves = new Option<int>("--moves") { Description = "Number of moves.", DefaultValueFactory = _ => 20 };
        var size = new Option<int>("--mb")
        {
            Description = "MB of the shard that the part `moves` uses.",
            DefaultValueFactory = _ => 1_000,
        };
        var command = new Command(
            "shards",
            "Measures shards on two PostgreSQL servers, and prints each figure beside the required one. Exit code 1\n"
            + "if a figure is missed. Needs Debian's postgresql and pgbouncer.")
        {
            only, moves, size,
        };
        command.SetAction((parsed, cancellation) => Figures.MeasureAsync(
            [
                ("npgsql", WithServers(OpenCost.MeasureAsync)),
                ("kill", WithServers(ServerLoss.MeasureAsync)),
                ("moves", WithServers(
                    system => ClosedTimes.MeasureAsync(system, parsed.GetValue(moves), parsed.GetValue(size)))),
                ("pgbouncer", WithServers(system => ProxiedMoves.MeasureAsync(system, parsed.GetValue(moves)))),
            ],
            parsed.GetValue(only) ?? [],
            cancellation));
        return command;
    }

    private static Func<CancellationToken, Task<IReadOnlyList<Figure>>> WithServers(
        Func<ShardSystem, Task<IReadOnlyList<Figure>>> measureAsync) => async cancellation =>
    {
        using var system = new ShardSystem(cancellation);
        await system.StartAsync();
        return await measureAsync(system);
    };
}
