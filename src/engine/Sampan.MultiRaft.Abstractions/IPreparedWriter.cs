namespace Sampan.MultiRaft.Abstractions;

/// <summary>A frozen state whose files another thread writes first, which can take minutes.</summary>
internal interface IPreparedWriter : ISnapshotWriter
{
    /// <summary>
    /// Completes when the state can be written, with null, or with the reason why it cannot. A failure concerns only
    /// this snapshot.
    /// </summary>
    Task<string?> Prepared { get; }

    /// <summary>The size of the files that the snapshot names but does not contain, once it is prepared.</summary>
    long AttachedBytes { get; }
}
