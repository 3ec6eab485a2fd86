using Sampan.Simulation.Stores;

namespace Sampan.Simulation.Faults;

/// <summary>A requested membership change. It may take effect until it is answered or its store crashes.</summary>
internal readonly record struct RequestedChange(SimulatedStore Store, ulong ProcessRun, Task Task)
{
    /// <summary>Whether it may still take effect.</summary>
    public bool IsOpen => !Task.IsCompleted && Store.IsUp && Store.ProcessRun == ProcessRun;
}
