using Sampan.Simulation.Stores;

namespace Sampan.Simulation;

/// <summary>The clients of a <see cref="SimulatedPart"/>, which must finish their work after the faults.</summary>
internal interface IPartClients
{
    /// <summary>Begins.</summary>
    void Start();

    /// <summary>Called whenever a store has started.</summary>
    void Started(SimulatedStore store)
    {
    }

    /// <summary>The clients only finish what they have begun.</summary>
    void Stop();

    /// <summary>Waits until the clients have finished. All groups have leaders.</summary>
    void AwaitEnd(Recovery recovery);

    /// <summary>Waits until the stores have removed what the clients have left. All replicas are equal.</summary>
    void AwaitCleanup(Recovery recovery)
    {
    }

    /// <summary>Checks the final state, and adds the part's figures to the report.</summary>
    SimulationReport Complete(SimulationReport report) => report;
}
