namespace Sampan.Simulation.Workloads;

/// <summary>Clients of the message queue, which must finish their work after the faults.</summary>
internal interface IFinishingClients
{
    /// <summary>How far they got: the acknowledged batches, or the generations of the consumer group.</summary>
    int Successes { get; }

    /// <summary>Begins.</summary>
    void Start();

    /// <summary>The clients only finish what they have begun.</summary>
    void Stop();

    /// <summary>Whether nothing is left to do. The clients end then.</summary>
    bool HaveAllEnded();

    /// <summary>Says what is left to do.</summary>
    string Describe();

    /// <summary>Checks the final state.</summary>
    void Check();
}
