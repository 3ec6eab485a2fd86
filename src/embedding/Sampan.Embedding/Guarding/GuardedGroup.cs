using Sampan.Guard;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guarding;

/// <summary>Connects the state machine of one group with the jobs of its store. Any thread.</summary>
internal sealed class GuardedGroup : IGuardHost
{
    // A replica that differs again within this time does so because of its code, and not by accident.
    private static readonly TimeSpan _repairMemory = TimeSpan.FromHours(1);

    private readonly StateGuards _guards;
    private readonly TimeProvider _time;
    private volatile bool _hasEarlierMember;

    // Guards the fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private (string Text, bool IsOutvoted)? _difference;
    private (string Text, long Timestamp)? _repair;
    private bool _hasDiskError;

    /// <summary>Creates it for a new state machine.</summary>
    public GuardedGroup(GroupId id, StateGuards guards, RecordFile file, TimeProvider time)
    {
        (Id, _guards, File, _time) = (id, guards, file, time);
        Trust = new ReplicaTrust(this);
        Schedule = new CheckSchedule(time);
    }

    /// <summary>The group.</summary>
    public GroupId Id { get; }

    /// <summary>The record of what the replica has applied.</summary>
    public RecordFile File { get; }

    /// <summary>What the replica knows about its state.</summary>
    public ReplicaTrust Trust { get; }

    /// <summary>When the state is checked and compared.</summary>
    public CheckSchedule Schedule { get; }

    /// <summary>The rules of its state machine.</summary>
    public required GuardRules Rules { get; init; }

    /// <summary>Whether the job that verifies states has seen the replica run. Only that job uses it.</summary>
    public bool IsWelcomed { get; set; }

    /// <summary>Whether a member was of release 0.2 when it last answered.</summary>
    public bool HasEarlierMember
    {
        get => _hasEarlierMember;
        set => _hasEarlierMember = value;
    }

    /// <summary>Whether the state machine has not been deleted.</summary>
    public bool IsCurrent => _guards.Find(Id) == this;

    /// <summary>Whether the replica has recently taken the state of another one.</summary>
    public bool WasRepaired => RecentRepair is not null;

    /// <summary>The worst finding, and whether callers should use another store; null without findings.</summary>
    public (string Text, bool IsUnready)? Problem
    {
        get
        {
            var (state, refusal, repair) = (Trust.State, Trust.Refusal, RecentRepair);
            lock (_gate)
            {
                return (refusal?.Reason ?? _difference?.Text ?? state.Loss ?? state.Mismatch ?? repair) is { } text
                    ? ($"group {Id}: {text}", refusal is not null || _difference?.IsOutvoted == true)
                    : null;
            }
        }
    }

    private string? RecentRepair
    {
        get
        {
            lock (_gate)
            {
                return _repair is var (text, timestamp)
                    && _time.GetElapsedTime(timestamp) < _repairMemory ? text : null;
            }
        }
    }

    /// <summary>
    /// Lets the state machine see a change of its <see cref="Trust"/>, which it does after each step.
    /// </summary>
    public static async Task WakeAsync(IRaftGroup raft, CancellationToken cancellation)
    {
        Task read = raft.ReadAsync(new GroupAccess.Barrier(), ReadConsistency.Local, cancellation).AsTask();
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public void Report(string problem) => _guards.Report(Id, problem);

    /// <inheritdoc/>
    public void Save(ReadOnlySpan<byte> record, bool isUrgent)
    {
        try
        {
            File.Write(record, isUrgent);

            // The records of new groups can wait for the next round, which syncs many together.
            if (isUrgent && Rules.IsRecovered)
            {
                _guards.Urged.Raise();
            }
        }
        catch (FileSystemException failure)
        {
            // Only the thread that applies commands uses this field.
            if (!_hasDiskError)
            {
                Report($"The store cannot record what it applies, so it cannot verify a replay: {failure.Message}");
            }

            _hasDiskError = true;
        }
    }

    /// <inheritdoc/>
    public void OnDoubt() => _guards.Doubted.Raise();

    /// <inheritdoc/>
    public void RunAside(Action work) => _guards.RunAside(work);

    /// <inheritdoc/>
    public bool MaySpend(long bytes) => _guards.Budget.TrySpend(bytes);

    /// <summary>Records a comparison. It is complete if every member has answered for the same index.</summary>
    public void OnCompared((string Text, bool IsOutvoted)? difference, bool isComplete)
    {
        bool isNew, differs;
        lock (_gate)
        {
            isNew = _difference is null || (isComplete && _difference.Value.IsOutvoted != difference?.IsOutvoted);
            _difference = isComplete ? difference : _difference ?? difference;
            differs = _difference is not null;
        }

        Trust.Change(state => state with { Differs = differs || (state.Differs && !isComplete) });
        if (isNew && difference is var (text, _))
        {
            Report(text);
        }
    }

    /// <summary>The replica has taken the state of its leader, for this reason.</summary>
    public void OnRepaired(string reason, bool wasOutvoted)
    {
        var text = $"The store has replaced its state with that of the leader, and serves again. {reason}";
        var isRepeated = wasOutvoted && WasRepaired;
        lock (_gate)
        {
            _difference = isRepeated ? (text, true) : null;
            _repair = wasOutvoted ? (text, _time.GetTimestamp()) : _repair;
        }

        Report(text);
    }
}
