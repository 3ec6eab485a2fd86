using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Applying;

/// <summary>The pause of a guarded state machine whose storage has failed. Apply worker only.</summary>
/// <remarks>
/// Why each entry is applied once, although the entries of a paused state machine do not stay in memory:
/// 1. The apply worker reports the last applied index, and from then on drops all entries and snapshots.
/// 2. The group worker stops sending them, and goes back to that index.
/// 3. The apply worker reports that the state machine can continue. It still drops what is on its way.
/// 4. The group worker sends <see cref="ApplyWork.IsResumed"/>, and then everything behind that index.
/// </remarks>
internal sealed class ApplyPause(ApplyQueue queue)
{
    private static readonly StateRefusal _unexplained =
        new(RaftErrorCode.Unavailable, "the storage of the group's state machine has failed on this store", false);

    // Is set from an installation that did not fit until one succeeds, because the state can be incomplete.
    private StateRefusal? _failedInstall;
    private bool _waitsForWake;

    /// <summary>Whether the state machine gets entries and snapshots.</summary>
    public PauseStage Stage { get; private set; }

    /// <summary>The cause of the latest pause.</summary>
    public StateRefusal Cause { get; private set; } = _unexplained;

    /// <summary>Why the state can be neither read nor frozen now; null if no pause prevents that.</summary>
    public StateRefusal? Refusal =>
        queue.Guarded is { IsPaused: true } machine ? machine.Refusal ?? _unexplained : _failedInstall;

    /// <summary>Whether a snapshot must be installed again.</summary>
    public bool HasFailedInstall => _failedInstall is not null;

    /// <summary>A snapshot did not fit. The next attempt waits for a wake, or it would repeat at once.</summary>
    public void InstallFailed(StorageFullException cause)
    {
        var reason = $"this store's disk has no space to install a snapshot of the group: {cause.Message}";
        _failedInstall = new StateRefusal(RaftErrorCode.NoSpace, reason, IsWrong: false);
        _waitsForWake = true;
    }

    /// <summary>A snapshot was installed.</summary>
    public void Installed() => _failedInstall = null;

    /// <summary>A read or a timer wakes the state machine.</summary>
    public void Wake() => _waitsForWake = false;

    /// <summary>The following entries continue behind the last applied one.</summary>
    public void Resume() => Stage = PauseStage.None;

    /// <summary>Begins or ends the pause, as the state machine requires. Called before and after each step.</summary>
    public void Update()
    {
        var mustWait = _waitsForWake || queue.Guarded?.IsPaused == true;
        if (Stage == PauseStage.None && mustWait)
        {
            Stage = PauseStage.Paused;
            Cause = Refusal ?? _unexplained;
            queue.Host.Mailbox.Complete(
                queue.Host.Slot,
                new PausedMachine(Cause, queue.Applied.Index),
                static (slot, paused) => slot.MachinePaused(paused));
        }
        else if (Stage == PauseStage.Paused && !mustWait)
        {
            Stage = PauseStage.Resuming;
            queue.Host.Mailbox.Complete(queue.Host.Slot, true, static (slot, _) => slot.MachineResumed());
        }
    }
}
