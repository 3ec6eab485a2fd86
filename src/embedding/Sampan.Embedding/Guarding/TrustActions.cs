namespace Sampan.Guarding;

/// <summary>What a replica does when its <see cref="Trust"/> changes.</summary>
[Flags]
internal enum TrustActions
{
    None = 0,

    /// <summary>It logs why it does not serve.</summary>
    Report = 1,

    /// <summary>It logs that it serves although it could not verify its state.</summary>
    Warn = 2,

    /// <summary>It asks its leader for a snapshot.</summary>
    AskForCopy = 4,

    /// <summary>It takes a snapshot, so that the next build can drop the commands that this one has replayed.</summary>
    SaveState = 8,
}
