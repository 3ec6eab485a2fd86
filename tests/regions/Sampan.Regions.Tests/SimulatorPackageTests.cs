using Sampan.Simulation;

namespace Sampan.Regions.Tests;

/// <summary>Purpose: the simulator works in a project like this one, which lacks Sampan's own workloads.</summary>
public sealed class SimulatorPackageTests
{
    [Fact]
    public void A_missing_workload_is_never_drawn()
    {
        var options = new SimulationOptions { Seed = 0, Events = 100, Stores = 1, Groups = 1, HasFaults = false };
        for (var seed = 1UL; seed <= 16; seed++)
        {
            Assert.Matches(", (Registers|Commands)", ClusterSimulation.Run(options with { Seed = seed }).Shape);
        }
    }
}
