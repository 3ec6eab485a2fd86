namespace Sampan.MultiRaft.Snapshots;

/// <summary>What has become of a snapshot that a member waits for.</summary>
internal enum WantedSnapshot
{
    /// <summary>Nothing new.</summary>
    Unchanged,

    /// <summary>
    /// The state machine freezes or writes its state, which can take long without a sign of progress.
    /// </summary>
    Begun,

    /// <summary>The state machine cannot save its state, or the snapshot has failed.</summary>
    Impossible,
}
