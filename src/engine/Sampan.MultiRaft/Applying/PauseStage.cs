namespace Sampan.MultiRaft.Applying;

/// <summary>Whether the apply worker gives entries and snapshots to a state machine.</summary>
internal enum PauseStage : byte
{
    /// <summary>It does.</summary>
    None = 0,

    /// <summary>It drops them, because the storage of the state machine has failed.</summary>
    Paused = 1,

    /// <summary>It drops them until the group worker begins to send them again.</summary>
    Resuming = 2,
}
