using Sampan.Base;
using Sampan.Guarding;
using Sampan.Model;

namespace Sampan.Durability;

/// <summary>
/// Keeps the <see cref="AppliedRecord"/> of a replica on disk, and compares the commands behind its last commit with
/// that record when they are applied again. Only the thread that applies commands uses it.
/// </summary>
internal sealed class DurableReplay
{
    private readonly ByteWriter _writer = new();
    private readonly GuardedGroup _group;
    private readonly ResultTotals _results;
    private AppliedRecord _record;
    private LogId _last;

    /// <summary>Continues with the stored record of a group, whose state has committed this index.</summary>
    public DurableReplay(GuardedGroup group, ResultTotals results, byte[]? stored, ulong durableIndex)
    {
        _group = group;
        _results = results;
        var kept = _record = AppliedRecord.TryDecode(stored) ?? default;
        _last = kept.Last;
        IsPending = kept.Last.Index > durableIndex;
        group.Trust.Change(_ => new()
        {
            HasInitialValues = false,
            AgreedIndex = kept.AgreedIndex,
            CopiedIndex = kept.CopiedIndex,
        });
        if (kept.IsOutvoted && !group.Rules.AcceptsChanges)
        {
            group.Trust.Raise(TrustEvent.Found, Doubts.Outvoted);
        }
    }

    /// <summary>The last command of the record.</summary>
    public LogId Recorded => _record.Last;

    /// <summary>Whether the replay has not reached the record yet.</summary>
    public bool IsPending { get; private set; }

    /// <summary>Follows an entry, whether it has run a command or not.</summary>
    public void Reached(LogId position, bool hasRun)
    {
        if (IsPending && position == _record.Last)
        {
            Compare();
        }

        // A recovery can have removed the recorded command from the log.
        IsPending &= position.Index < _record.Last.Index && position.Term <= _record.Last.Term;
        if (hasRun && !IsPending)
        {
            _last = position;
        }
    }

    /// <summary>Follows a snapshot, whose state needs no comparison.</summary>
    public void Installed(LogId position)
    {
        IsPending &= position.Index < _record.Last.Index;
        _last = _record.Last;
        _group.Trust.Change(facts =>
            facts with { AgreedIndex = position.Index, CopiedIndex = position.Index, Checks = [], WantsCopy = false });
        _group.Trust.Raise(TrustEvent.CopyInstalled);
    }

    /// <summary>Writes the record, if it has changed. Its results change only while the state is trusted.</summary>
    public void Save()
    {
        var trust = _group.Trust.Now.Trust;
        var facts = _group.Trust.Facts;
        var next = _record with
        {
            IsOutvoted = trust.Has(Doubts.Outvoted),
            AgreedIndex = facts.AgreedIndex,
            CopiedIndex = facts.CopiedIndex,
        };
        if (trust.Serves && _last != _record.Last)
        {
            next = next with { Build = _group.Rules.Build, Last = _last, Results = _results.Encode() };
        }

        if (next != _record)
        {
            next.Write(_writer);
            _group.Save(_writer.Written, isUrgent: next.IsOutvoted != _record.IsOutvoted);
            _record = next;
        }
    }

    private void Compare()
    {
        if (_results.FindDifference(_record.Results.Span) is not { } command)
        {
            return;
        }

        var reason = $"The replay of the commands up to entry {_record.Last.Index} gives other results of "
            + $"\"{command}\" than before the restart.";
        if (_group.Rules.AcceptsChanges)
        {
            _group.Trust.Note($"{reason} A command has changed, or is not deterministic.");
        }
        else
        {
            _group.Trust.Raise(TrustEvent.Found, Doubts.OtherResults, reason);
        }
    }
}
