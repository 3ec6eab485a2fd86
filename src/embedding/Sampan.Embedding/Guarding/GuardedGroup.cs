using Sampan.Machine;
using Sampan.Model;

namespace Sampan.Guarding;

/// <summary>What this store has found out about the state of one group. Any thread.</summary>
internal sealed class GuardedGroup(GroupId id, StateGuards guards) : IGuardEvents
{
    // Other replicas reach a check a little later. A member that is down is not awaited for ever.
    private const int ComparisonsMax = 30;

    // Guards the fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private StateCheck? _check;
    private string? _mismatch;
    private (string Text, bool IsOutvoted)? _difference;
    private ReloadNeed _need;
    private int _roundsUntilQuiet;
    private int _comparisonsLeft;

    /// <summary>The group.</summary>
    public GroupId Id { get; } = id;

    /// <summary>The latest check, and whether the replicas should reload the state.</summary>
    public (StateCheck? Check, ReloadNeed Need) Latest
    {
        get
        {
            lock (_gate)
            {
                return (_check, _need);
            }
        }
    }

    /// <summary>The worst finding, and whether most members agree on another state; null without findings.</summary>
    public (string Text, bool IsOutvoted)? Problem
    {
        get
        {
            lock (_gate)
            {
                return (_difference?.Text ?? _check?.Problem ?? _mismatch) is { } text
                    ? ($"group {Id}: {text}", _difference?.IsOutvoted == true)
                    : null;
            }
        }
    }

    /// <inheritdoc/>
    public void OnChanged(ReloadNeed need)
    {
        lock (_gate)
        {
            (_need, _roundsUntilQuiet) = (need, 2);
        }

        if (need != ReloadNeed.None)
        {
            guards.ReloadWanted.Raise();
        }
    }

    /// <inheritdoc/>
    public void OnChecked(StateCheck check)
    {
        bool isNew;
        lock (_gate)
        {
            isNew = _check?.Problem is null || _check.Json.IsEmpty != check.Json.IsEmpty;
            // A reload that was overdue before the loss was known must not force that loss.
            _need = isNew && check.Problem is not null ? ReloadNeed.None : _need;
            (_check, _comparisonsLeft) = (check, check.Index == 0 || check.Json.IsEmpty ? 0 : ComparisonsMax);
        }

        Report(isNew ? check.Problem : null);
    }

    /// <inheritdoc/>
    public void OnMismatch(string warning)
    {
        lock (_gate)
        {
            _mismatch ??= warning;
        }

        Report(warning);
    }

    /// <summary>Records a comparison. It is complete if every member has answered for the same index.</summary>
    public void OnCompared(StateCheck check, (string Text, bool IsOutvoted)? difference, bool isComplete)
    {
        bool isNew;
        lock (_gate)
        {
            isNew = _difference is null || (isComplete && _difference.Value.IsOutvoted != difference?.IsOutvoted);
            _difference = isComplete ? difference : _difference ?? difference;
            _comparisonsLeft = isComplete && check == _check ? 0 : _comparisonsLeft;
        }

        Report(isNew ? difference?.Text : null);
    }

    /// <summary>Begins a round of the job, and returns whether the job should check or compare the state.</summary>
    public (bool BecameQuiet, bool IsUncompared) BeginRound()
    {
        lock (_gate)
        {
            return (_roundsUntilQuiet > 0 && --_roundsUntilQuiet == 0, _comparisonsLeft > 0 && _comparisonsLeft-- > 0);
        }
    }

    private void Report(string? problem)
    {
        if (problem is not null)
        {
            guards.Report(Id, problem);
        }
    }
}
