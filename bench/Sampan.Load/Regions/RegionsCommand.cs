using System.CommandLine;
using Sampan.Load.Kit;

namespace Sampan.Load.Regions;

/// <summary>Measures the figures that are required of the key-value store.</summary>
internal static class RegionsCommand
{
    private static readonly (string Name, Func<RegionRun, Task<IReadOnlyList<Figure>>> MeasureAsync)[] _parts =
    [
        ("one", OneRegion.MeasureAsync),
        ("many", ManyRegions.MeasureAsync),
        ("transfers", Transfers.MeasureAsync),
        ("busy", BusyAccounts.MeasureAsync),
        ("ranges", RangeLoads.MeasureAsync),
        ("orders", ShopOrders.MeasureAsync),
        ("placement", LargePlacement.MeasureAsync),
        ("kahuna", EmbeddedStores.MeasureAsync),
        ("large", LargeStore.MeasureAsync),
        ("split", RegionSplit.MeasureAsync),
        ("loss", StoreLoss.MeasureAsync),
        ("ycsb", Ycsb.MeasureAsync),
    ];

    /// <summary>Returns the command.</summary>
    public static Command Command(Option<int> runs, Option<int> seconds)
    {
        var only = Figures.Only(_parts.Select(part => part.Name));
        var lost = new Option<int>("--lost-mib")
        {
            Description = "MiB of keys and values in the store that is lost.",
            DefaultValueFactory = _ => 512,
        };
        var command = new Command(
            "regions",
            "Measures the key-value store, and prints each figure beside the required one, then the medians of all\n"
            + "workloads. Exit code 1 if a figure is missed.")
        {
            only, runs, seconds, lost, EmbeddedStores.Command(),
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var run = new RegionRun(
                parsed.GetValue(runs),
                TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                parsed.GetValue(lost),
                cancellation);
            var exitCode = await Figures.MeasureAsync(
                _parts.Select(part => (part.Name, Bind(part.MeasureAsync, run))),
                parsed.GetValue(only) ?? [],
                cancellation);
            await Console.Out.WriteLineAsync(run.Describe(), cancellation);
            return exitCode;
        });
        return command;
    }

    private static Func<CancellationToken, Task<IReadOnlyList<Figure>>> Bind(
        Func<RegionRun, Task<IReadOnlyList<Figure>>> measureAsync, RegionRun run) => _ => measureAsync(run);
}
