using Sampan.Base;
using Sampan.Json;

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

    /// <summary>The option <c>Strict</c> of the store, if the application has set it.</summary>
    public bool? ChosenStrict { get; init; }

    /// <summary>The defaults of the store.</summary>
    public ReleaseDefaults Defaults { get; init; }

    /// <summary>Whether the operator accepts what this build changes in the stored state.</summary>
    public bool AcceptsChanges { get; init; }

    /// <summary>How commands and results are written.</summary>
    public LossPolicy? Losses { get; init; }

    /// <summary>Returns how much more memory the process may use.</summary>
    public Func<long> FreeBytes { get; init; } = () => long.MaxValue;

    /// <summary>
    /// Returns the size up to which a state keeps its <see cref="Machine.ReloadHistory"/>; 0 for no state.
    /// </summary>
    public Func<long> EarlierBytesMax { get; init; } = () => 0;

    /// <summary>The end of a sentence that says how to accept a change.</summary>
    public string HowToAccept => $"set the option AcceptChanges to {Build:x8}";

    /// <summary>The doubts with which a replica serves if no other replica can end them.</summary>
    public Doubts Accepted => (AcceptsChanges, IsStrictAbout(DefaultCase.UnverifiedReplay)) switch
    {
        (true, _) => Doubts.Unrecorded | Doubts.Wrong,
        (false, false) => Doubts.Unrecorded,
        (false, true) => Doubts.None,
    };

    /// <summary>
    /// Returns the doubt that a command from before the start raises if this record does not cover it.
    /// </summary>
    public Doubts DoubtAboutEarlierCommands(AppliedRecord? found) => found switch
    {
        null => IsRecovered ? Doubts.OtherBuild : Doubts.Missed,
        { } record when record.Build == Build => Doubts.Missed,
        { IsClosed: true } => Doubts.OtherBuild,
        { } record when Math.Abs(record.BootTicks - BootTicks) < BootToleranceTicks => Doubts.Crashed,
        _ => Doubts.LostRecord,
    };

    /// <summary>Whether the store refuses the mistake of a case that the option <c>Strict</c> overrides.</summary>
    public bool IsStrictAbout(DefaultCase defaultCase) => ChosenStrict ?? Defaults.Has(defaultCase);
}
