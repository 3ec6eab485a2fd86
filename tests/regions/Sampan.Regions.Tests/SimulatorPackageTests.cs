using Sampan.Simulation;

namespace Sampan.Regions.Tests;

/// <summary>Purpose: the simulator works in a project like this one, which lacks Sampan's own workloads.</summary>
public sealed class SimulatorPackageTests
{
    [Fact]
    public void A_missing_workload_is_never_drawn_and_a_chosen_one_is_refused()
    {
        var options = new SimulationOptions { Seed = 0, Events = 100, Stores = 1, Groups = 1, HasFaults = false };
        var refusal = Assert.Throws<ArgumentException>(
            () => ClusterSimulation.Run(options with { Workload = SimulatedWorkload.Queue }));

        Assert.Matches("Workload is Queue; .*Registers or Commands", refusal.Message);
        for (var seed = 1UL; seed <= 16; seed++)
        {
            Assert.Matches(", (Registers|Commands)", ClusterSimulation.Run(options with { Seed = seed }).Shape);
        }
    }
}
