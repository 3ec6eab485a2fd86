namespace Sampan.Guarding;

/// <summary>What the guard of a state knows about its store.</summary>
internal sealed record GuardRules
{
    // Two readings of the boot time differ by less than this, and two boots by more.
    private const long BootToleranceTicks = 2 * TimeSpan.TicksPerSecond;

    /// <summary>The ID of the store.</summary>
    public ulong Store { get; init; }

    /// <summary>Identifies the code of the application's states and commands.</summary>
    public uint Build { get; init; }

    /// <summary>When the machine was booted. Writes without a sync survive until this changes.</summary>
    public long BootTicks { get; init; }

    /// <summary>
    /// When the replica was opened. Other replicas may have applied earlier commands with other code.
    /// </summary>
    public long StartTicks { get; init; }

    /// <summary>Identifies the check entries that this replica proposes. Never 0.</summary>
    public ulong Proposer { get; init; } = 1;

    /// <summary>Whether the replica existed before the store started.</summary>
    public bool IsRecovered { get; init; }

    /// <summary>Whether the state is an <see cref="IDurableState"/>.</summary>
    public bool IsDurable { get; init; }

    /// <summary>Whether the operator accepts what this build changes in the stored state.</summary>
    public bool AcceptsChanges { get; init; }

    /// <summary>Returns how much more memory the process may use.</summary>
    public Func<long> FreeBytes { get; init; } = () => long.MaxValue;

    /// <inheritdoc cref="BuildId.HowToAccept"/>
    public string HowToAccept => BuildId.HowToAccept(Build);

    /// <summary>
    /// Returns the doubt that a command from before the start raises if this record does not cover it.
    /// </summary>
    public Doubts DoubtAboutEarlierCommands(AppliedRecord? found) => found switch
    {
        null => IsRecovered ? Doubts.OtherBuild : Doubts.Missed,
        { } record when record.Build == Build => Doubts.Missed,
        { IsClosed: true } => Doubts.OtherBuild,

        // Release 0.4 has not recorded how a state on disk has stopped.
        { BootTicks: 0, Last.Index: > 0 } when IsDurable => Doubts.OtherBuild,
        { } record when Math.Abs(record.BootTicks - BootTicks) < BootToleranceTicks => Doubts.Crashed,
        _ => Doubts.LostRecord,
    };
}
