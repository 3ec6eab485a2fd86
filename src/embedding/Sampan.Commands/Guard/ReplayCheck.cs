using Sampan.Base;
using Sampan.Json;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guard;

/// <summary>
/// Keeps the <see cref="AppliedRecord"/> of a replica, and compares a replay with it. Only the thread that applies
/// commands uses it.
/// </summary>
/// <remarks>
/// The record changes only while the state is trusted. So the previous version finds it as it was, and can start again.
/// </remarks>
internal sealed class ReplayCheck
{
    /// <summary>Why a replica with <see cref="TrustState.HasInitialValues"/> compares its state.</summary>
    public const string InitialValuesReason = "Another version of the application may have other initial values.";

    /// <summary>Why a replica compares its state although its own build has not changed.</summary>
    public const string MissedReason = "The store has missed commands, which another version may have applied.";

    /// <summary>Why a new build compares its state. A missing store may have acknowledged the commands.</summary>
    public const string CrashReason =
        "After a crash, a new version of the application has applied commands that another store may have answered.";

    // Two readings of the boot time differ by less than this, and two boots by more.
    private const long BootToleranceTicks = 2 * TimeSpan.TicksPerSecond;

    private readonly GuardRules _rules;
    private readonly ReplicaTrust _trust;
    private readonly IGuardHost _host;
    private readonly ByteWriter _writer = new();
    private readonly bool _isNewBuild;
    private AppliedRecord _record;
    private bool _hasRun;

    // What a command from before the start makes of the state, if the record does not cover it.
    private readonly TrustLevel _earlier;
    private readonly string _earlierReason;

    /// <summary>Continues with the stored bytes of a record, if any.</summary>
    public ReplayCheck(GuardRules rules, ReplicaTrust trust, IGuardHost host, ResultTotals results, byte[]? stored)
    {
        (_rules, _trust, _host, Results) = (rules, trust, host, results);
        var found = AppliedRecord.TryDecode(stored);
        var record = _record = found ?? default;
        _isNewBuild = found is not null && record.Build != rules.Build;
        var isComplete = record.IsClosed || Math.Abs(record.BootTicks - rules.BootTicks) < BootToleranceTicks;
        _earlier = _isNewBuild && !isComplete ? TrustLevel.Unverified : TrustLevel.Late;
        _earlierReason = found is not null && !_isNewBuild ? MissedReason
            : _earlier == TrustLevel.Unverified
                ? "After a loss of power, a new version of the application has applied commands again."
            : _isNewBuild && !record.IsClosed ? CrashReason
            : "Other stores may have applied the latest commands with another version of the application.";
        IsPending = record.Last.Index > 0;
        var isOutvoted = record.IsOutvoted && !rules.AcceptsChanges;
        trust.Change(state => state with
        {
            Level = isOutvoted ? TrustLevel.Wrong : TrustLevel.Trusted,
            Reason = "Before this start, the state differed from that of the majority.",
            IsOutvoted = isOutvoted,
            Differs = record.Differs,
            AgreedIndex = record.AgreedIndex,
            CopiedIndex = record.CopiedIndex,
        });
        JudgeInitialValues(hasThem: true);
    }

    /// <summary>The results so far.</summary>
    public ResultTotals Results { get; }

    /// <summary>The last command that has run, or the installed snapshot.</summary>
    public LogId Last { get; private set; }

    /// <summary>Whether the replay has not reached the record yet.</summary>
    public bool IsPending { get; private set; }

    /// <summary>The index after which a pending replay must have the recorded state; 0 if there is none.</summary>
    public ulong StateIndex => IsPending ? _record.StateIndex : 0;

    /// <summary>The latest digest, with the index of the last command before it.</summary>
    public (ulong Index, StateDigest? Digest) Latest { get; set; }

    /// <summary>Continues behind a snapshot. That of another store ends all doubts.</summary>
    public void Installed(LogId last, SnapshotNotes notes, bool isOutdated)
    {
        var isCopy = notes.Author != _rules.Store && last.Index > _record.Last.Index;
        (Last, Latest) = (last, default);
        IsPending &= last.Index < _record.Last.Index;
        Results.Decode(notes.Results.Span);
        if (isCopy)
        {
            _trust.Change(state => new TrustState
            {
                IsClosing = state.IsClosing,
                Mismatch = state.Mismatch,
                Differs = state.Differs,
                IsConfirmed = state.IsConfirmed,
                AgreedIndex = last.Index,
                CopiedIndex = last.Index,
                HasInitialValues = isOutdated,
            });
        }
        else
        {
            JudgeInitialValues(isOutdated);
        }
    }

    /// <summary>Compares a command that has just run with the record.</summary>
    public void Ran(in Command entry, IReplayedState state)
    {
        (Last, _hasRun) = (entry.Position, true);
        if (IsPending && (Last.Term > _record.Last.Term || Last.Index > _record.Last.Index))
        {
            GiveUp();
        }

        if (IsPending)
        {
            Compare(state);
        }
        else if (entry.TimeTicks < _rules.StartTicks && !_trust.State.IsConfirmed)
        {
            Doubt(_earlier, _earlierReason);
        }
    }

    /// <summary>Ends a pending replay, because a recovery has removed the recorded command from the log.</summary>
    public void GiveUp()
    {
        if (IsPending)
        {
            End(isVerified: !_trust.State.IsReplaying);
        }
    }

    /// <summary>Writes the record, if it has changed.</summary>
    public void Save()
    {
        var state = _trust.State;
        var next = _record with
        {
            IsOutvoted = state.IsOutvoted,
            Differs = state.Differs,
            AgreedIndex = state.AgreedIndex,
            CopiedIndex = state.CopiedIndex,
        };

        // A snapshot can be newer than a record that has lost its last writes. It says nothing about this build.
        var isAhead = _hasRun && Last.Index > _record.Last.Index;
        if (state.Serves && !IsPending && (isAhead || _record.Build == _rules.Build || _record == default))
        {
            next = next with { Build = _rules.Build, BootTicks = _rules.BootTicks, IsClosed = state.IsClosing };
            next = isAhead ? next with { Last = Last, Results = Results.Encode() } : next;
            next = Latest.Digest is { } digest ? next with { StateIndex = Latest.Index, State = digest.Bytes } : next;
        }

        if (next != _record)
        {
            next.Write(_writer);
            _host.Save(_writer.Written, isUrgent: EssenceOf(next) != EssenceOf(_record));
            _record = next;
        }
    }

    // What a loss of power must not take back.
    private static (uint Build, bool IsClosed, bool IsOutvoted) EssenceOf(AppliedRecord record) =>
        record.Last.Index > 0 ? (record.Build, record.IsClosed, record.IsOutvoted) : (0, false, record.IsOutvoted);

    // A pending replay compares the initial values with the record.
    private void JudgeInitialValues(bool hasThem)
    {
        _trust.Change(state => state with
        {
            HasInitialValues = hasThem,
            Level = state is { Level: TrustLevel.Late, Reason: InitialValuesReason } ? TrustLevel.Trusted : state.Level,
        });
        if (hasThem && _isNewBuild && !IsPending)
        {
            Doubt(TrustLevel.Late, InitialValuesReason);
        }
    }

    private void Compare(IReplayedState state)
    {
        if (_isNewBuild && !_trust.State.IsReplaying)
        {
            const string Reason = "After a crash, a new version of the application applies commands again.";
            _trust.Change(before => before with { IsReplaying = true, Reason = Reason });
        }

        if (Last.Index == _record.StateIndex && state.Digest().FindDifference(_record.State.Span) is { } path)
        {
            Differ($"another state at {path}", state, isHarmless: false);
        }
        else if (Last == _record.Last && Results.FindDifference(_record.Results.Span) is { } command)
        {
            Differ($"other results of \"{command}\"", state, isHarmless: _record.StateIndex == Last.Index);
        }
        else if (Last == _record.Last)
        {
            End(isVerified: !_isNewBuild || _record.StateIndex == Last.Index);
        }
    }

    // An application whose commands were never deterministic has worked so far, and continues unless it opts in.
    private void Differ(string what, IReplayedState state, bool isHarmless)
    {
        var reason = $"The replay of the commands up to entry {Last.Index} gives {what} than before the restart.";
        var isTolerated = _rules.AcceptsChanges || (!_rules.Defaults.Has(DefaultCase.NondeterministicReplay)
            && (_record.Differs || (isHarmless && !_isNewBuild) || !(state.IsRepeatable() ?? _isNewBuild)));
        if (isTolerated)
        {
            _trust.Note($"{reason} A command has changed, or is not deterministic.");
            Doubt(TrustLevel.Late, reason);
            _record = _record with { Last = default, StateIndex = 0, State = default };
            End(isVerified: true);
        }
        else
        {
            Doubt(TrustLevel.Wrong, reason);
            _host.Report(reason);
        }
    }

    private void End(bool isVerified)
    {
        if (!isVerified)
        {
            Doubt(
                TrustLevel.Unverified,
                "After a crash or an error in a command, a new version of the application has applied commands again. "
                + "The previous version had not recorded the state after the last of them.");
        }

        IsPending = false;
        _record = Last.Index < _record.Last.Index ? _record with { Last = default, StateIndex = 0 } : _record;
        _trust.Change(state => state with { IsReplaying = false });
    }

    private void Doubt(TrustLevel level, string reason)
    {
        if (_trust.State.Level < level)
        {
            _trust.Change(
                state => state.Level < level ? state with { Level = level, Reason = reason } : state);
        }
    }
}
