namespace Sampan.Simulation;

/// <summary>Lets <c>eng/sim</c> choose a workload, which applications cannot do.</summary>
public static class NamedWorkload
{
    /// <summary>Returns the options with the workload of this name. With null, the seed chooses the workload.</summary>
    public static SimulationOptions Choose(string? name, SimulationOptions options) =>
        options with { Workload = name is null ? null : Enum.Parse<SimulatedWorkload>(name) };
}
