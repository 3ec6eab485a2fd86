using Sampan.Base;
using Sampan.Json;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guarding;

/// <summary>
/// Keeps the <see cref="AppliedRecord"/> of a replica, and compares a replay with it. Only the thread that applies
/// commands uses it.
/// </summary>
/// <remarks>
/// The record changes only while the state is trusted. So the previous version finds it as it was, and can start again.
/// </remarks>
internal sealed class ReplayCheck
{
    private readonly GuardRules _rules;
    private readonly ReplicaTrust _trust;
    private readonly IGuardHost _host;
    private readonly ByteWriter _writer = new();
    private readonly Doubts _ofEarlierCommands;
    private AppliedRecord _record;
    private bool _hasRun;

    /// <summary>Continues with the stored bytes of a record, if any.</summary>
    public ReplayCheck(GuardRules rules, ReplicaTrust trust, IGuardHost host, ResultTotals results, byte[]? stored)
    {
        _rules = rules;
        _trust = trust;
        _host = host;
        Results = results;
        var found = AppliedRecord.TryDecode(stored);
        var kept = _record = found ?? default;
        IsNewBuild = found is not null && kept.Build != rules.Build;
        IsPending = kept.Last.Index > 0;
        _ofEarlierCommands = rules.DoubtAboutEarlierCommands(found);
        trust.Change(_ => new()
        {
            HasInitialValues = !rules.IsDurable,
            AgreedIndex = kept.AgreedIndex,
            CopiedIndex = kept.CopiedIndex,
            IsCheckpointUntried = kept.IsCheckpointUntried,
        });
        if (kept.IsOutvoted && !rules.AcceptsChanges)
        {
            trust.Raise(TrustEvent.Found, Doubts.Outvoted);
        }
        else if (kept.IsDisputed)
        {
            trust.Raise(TrustEvent.Found, Doubts.Disputed);
        }
    }

    /// <summary>The results so far.</summary>
    public ResultTotals Results { get; }

    /// <summary>Whether another build has written the record that the replica found at its start.</summary>
    public bool IsNewBuild { get; }

    /// <summary>The last command of the record.</summary>
    public LogId Recorded => _record.Last;

    /// <summary>The last command that has run, or the position of the loaded state.</summary>
    public LogId Last { get; private set; }

    /// <summary>The position of the loaded state.</summary>
    public ulong LoadedIndex { get; private set; }

    /// <summary>Whether the replay has not reached the record yet.</summary>
    public bool IsPending { get; private set; }

    /// <summary>The index after which a pending replay must have the recorded state; 0 if there is none.</summary>
    public ulong StateIndex => IsPending ? _record.StateIndex : 0;

    /// <summary>The latest digest, with the index of the last command before it.</summary>
    public (ulong Index, StateDigest? Digest) Latest { get; set; }

    /// <summary>Whether a command is from before the start, so that another version may have applied it.</summary>
    public bool IsEarlier(in Command entry) =>
        IsPending || (entry.TimeTicks < _rules.StartTicks && _trust.Now.Trust.State != TrustState.Confirmed);

    /// <summary>Starts the check behind a stored state. A copy from another store is already verified.</summary>
    public void Loaded(LogId last, bool isCopy)
    {
        Last = last;
        LoadedIndex = last.Index;
        Latest = default;
        IsPending &= last.Index < _record.Last.Index;
        if (isCopy)
        {
            _trust.Change(facts =>
                facts with { AgreedIndex = last.Index, CopiedIndex = last.Index, Checks = [], WantsCopy = false });
            _trust.Raise(TrustEvent.CopyInstalled);
        }
    }

    /// <summary>Compares a command that has just run with the record.</summary>
    public void Ran(in Command entry, IStateStorage state)
    {
        Invariant.Holds(entry.Position.Index > Last.Index, entry.Position.Index, Last.Index);
        Last = entry.Position;
        _hasRun = true;
        if (Last.Term > _record.Last.Term || Last.Index > _record.Last.Index)
        {
            GiveUp();
        }

        if (IsPending)
        {
            Compare(state);
        }
        else if (IsEarlier(entry) && !_trust.Now.Trust.Has(_ofEarlierCommands))
        {
            _trust.Raise(TrustEvent.Found, _ofEarlierCommands);
        }
    }

    /// <summary>Compares the results with the record, after a state on disk has run its last commands again.</summary>
    public void CompareRerun()
    {
        if (!IsPending && Last == _record.Last && Results.FindDifference(_record.Results.Span) is { } command)
        {
            _trust.Raise(
                TrustEvent.Found,
                Doubts.OtherResults,
                $"The commands up to entry {Last.Index} give other results of \"{command}\" than before the storage "
                + "failed.");
        }
    }

    /// <summary>Ends a pending replay, because a recovery has removed the recorded command from the log.</summary>
    public void GiveUp()
    {
        if (IsPending)
        {
            End(_trust.Now.Trust.State == TrustState.Replaying ? Doubts.LostRecord : Doubts.None);
        }
    }

    /// <summary>Writes the record, if it has changed. After a failed command, it is complete.</summary>
    public void Save(bool hasFailed = false)
    {
        var (trust, facts) = (_trust.Now.Trust, _trust.Facts);
        var next = _record with
        {
            IsOutvoted = trust.Has(Doubts.Outvoted),
            IsDisputed = trust.Has(Doubts.Disputed),
            IsCheckpointUntried = facts.IsCheckpointUntried,
            AgreedIndex = facts.AgreedIndex,
            CopiedIndex = facts.CopiedIndex,
        };

        // A snapshot can be newer than a record that has lost its last writes. It says nothing about this build.
        var isAhead = _hasRun && Last.Index > _record.Last.Index;
        if (trust.Serves && !IsPending && (isAhead || _record.Build == _rules.Build || _record == default))
        {
            next = next with { Build = _rules.Build, BootTicks = _rules.BootTicks, IsClosed = facts.IsClosing };
            next = isAhead ? next with { Last = Last, Results = Results.Encode() } : next;
            next = Latest.Digest is { } digest ? next with { StateIndex = Latest.Index, State = digest.Bytes } : next;
        }

        next = hasFailed && next.Build == _rules.Build ? next with { IsClosed = true } : next;
        if (next != _record)
        {
            Invariant.Holds(next.Last.Index >= _record.Last.Index, next.Last.Index, _record.Last.Index);
            next.Write(_writer);
            _host.Save(_writer.Written, isUrgent: hasFailed || EssenceOf(next) != EssenceOf(_record));
            _record = next;
        }
    }

    // What a loss of power must not take back.
    private static AppliedRecord EssenceOf(AppliedRecord record)
    {
        var flags = default(AppliedRecord) with { IsOutvoted = record.IsOutvoted, IsDisputed = record.IsDisputed };
        return record.Last.Index > 0 ? flags with { Build = record.Build, IsClosed = record.IsClosed } : flags;
    }

    private void Compare(IStateStorage state)
    {
        if (IsNewBuild && _trust.Now.Trust.Serves)
        {
            _trust.Raise(TrustEvent.ReplayBegan);
        }

        var hasState = Last.Index == _record.StateIndex;
        if (hasState && state.Digest().FindDifference(_record.State.Span) is { } path)
        {
            Differ($"another state at {path}");
        }
        else if (Last == _record.Last && Results.FindDifference(_record.Results.Span) is { } command)
        {
            Differ($"other results of \"{command}\"");
        }
        else if (Last == _record.Last)
        {
            End(IsNewBuild && !hasState ? Doubts.EqualResults : Doubts.None);
        }
    }

    private void Differ(string what)
    {
        var reason = $"The replay of the commands up to entry {Last.Index} gives {what} than before the restart.";
        if (_rules.AcceptsChanges)
        {
            _trust.Note($"{reason} A command has changed, or is not deterministic.");
            _record = _record with { Last = default, StateIndex = 0, State = default };
            End(Doubts.Tolerated);
        }
        else
        {
            _trust.Raise(TrustEvent.Found, Doubts.OtherResults, reason);
        }
    }

    private void End(Doubts remaining)
    {
        IsPending = false;
        _record = Last.Index < _record.Last.Index ? _record with { Last = default, StateIndex = 0 } : _record;
        _trust.Raise(TrustEvent.Found, remaining);
        _trust.Raise(TrustEvent.ReplayEnded);
    }
}
