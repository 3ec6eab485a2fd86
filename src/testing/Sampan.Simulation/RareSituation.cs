namespace Sampan.Simulation;

/// <summary>
/// A situation that few seeds reach. Any change of the store changes the run of a seed, so the test of such a situation
/// sets <see cref="SimulationOptions.Provoked"/>, and checks that the situation has occurred.
/// </summary>
internal enum RareSituation
{
    /// <summary>A snapshot named a damaged file of the queue.</summary>
    DamagedQueueSnapshot = 0,

    /// <summary>The disk failed while a state machine installed a snapshot.</summary>
    UnreadableSnapshot = 1,

    /// <summary>A replica of a region was so far behind that the recovery needed more time.</summary>
    LongBacklog = 2,

    /// <summary>A delayed command opened a move after all agents had stopped.</summary>
    LateMove = 3,

    /// <summary>A running replica repaired a file of the queue.</summary>
    RepairedQueueFile = 4,

    /// <summary>A compaction has removed a key together with its tombstone.</summary>
    RemovedTombstone = 5,
}
