using System.CommandLine;
using Sampan.Load.Sagas;

namespace Sampan.Load.Kit;

/// <summary>Measures the figures that are required of the packages for services.</summary>
internal static class KitCommand
{
    // Each part starts what it needs, and returns its figures. A line here is enough for another part.
    private static readonly (string Name, Func<CancellationToken, Task<IReadOnlyList<Figure>>> MeasureAsync)[] _parts =
    [
        ("balancer-cost", BalancerCost.MeasureAsync),
        ("balancer-faults", BalancerFaults.MeasureAsync),
        ("configuration", Services.MeasureChangesAsync),
        ("discovery", Discovery.MeasureAsync),
        ("jobs", Scheduling.Jobs.MeasureRatioAsync),
        ("leaders", Leaders.MeasureAsync),
        ("quotas", Quotas.MeasureAsync),
        ("sagas", SagaRates.MeasureAsync),
        ("saga-failures", FailingService.MeasureAsync),
        ("saga-history", StoredSagas.MeasureFinishedAsync),
        ("saga-waits", StoredSagas.MeasureWaitingAsync),
        ("start", ServiceStart.MeasureAsync),
    ];

    /// <summary>Returns the command.</summary>
    public static Command Command()
    {
        var only = Figures.Only(_parts.Select(part => part.Name));
        var sagas = new Option<int?>("--sagas") { Description = "The stored sagas of saga-history and saga-waits." };
        var command = new Command(
            "kit",
            "Measures the packages for services, and prints each figure beside the required one. Exit code 1 if one\n"
            + "is missed.")
        {
            only, sagas, Leaders.InstanceCommand(), ServiceStart.InstanceCommand(), SagaProgram.Command(),
            StepServices.Command(), CalledService.InstanceCommand(),
        };
        command.SetAction((parsed, cancellation) =>
        {
            StoredSagas.Count = parsed.GetValue(sagas);
            return Figures.MeasureAsync(_parts, parsed.GetValue(only) ?? [], cancellation);
        });
        return command;
    }
}
