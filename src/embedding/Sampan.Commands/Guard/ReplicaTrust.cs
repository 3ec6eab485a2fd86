using Sampan.Machine;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guard;

/// <summary>
/// The <see cref="TrustState"/> of a replica, which its state machine and the jobs of its store change. Any thread.
/// </summary>
internal sealed class ReplicaTrust(IGuardHost host)
{
    // Guards changes of the fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private volatile Published _published = new(new TrustState(), Refusal: null);
    private (long CommandBytes, long StateBytes, ReloadNeed Need) _progress;

    /// <summary>The current state.</summary>
    public TrustState State => _published.State;

    /// <inheritdoc cref="IGuardedStateMachine.Refusal"/>
    public StateRefusal? Refusal => _published.Refusal;

    /// <summary>
    /// The size of all commands since the start, the size of the latest JSON, and whether the replicas must reload.
    /// </summary>
    public (long CommandBytes, long StateBytes, ReloadNeed Need) Progress
    {
        get
        {
            lock (_gate)
            {
                return _progress;
            }
        }

        set
        {
            lock (_gate)
            {
                _progress = value;
            }
        }
    }

    /// <summary>Changes the state, and returns the earlier one.</summary>
    public TrustState Change(Func<TrustState, TrustState> change)
    {
        TrustState before, after;
        lock (_gate)
        {
            before = State;
            after = change(before);
            _published = new Published(after, after.Serves ? null : RefusalOf(after));
        }

        if (before.Serves && !after.Serves)
        {
            host.OnDoubt();
        }

        return before;
    }

    /// <summary>Logs a finding, and keeps the first one for the health check.</summary>
    public void Note(string finding)
    {
        Change(state => state with { Mismatch = state.Mismatch ?? finding });
        host.Report(finding);
    }

    // Callers retry after NoLeader, and then get the reason.
    private static StateRefusal RefusalOf(TrustState state) => new(
        state.Remedy is null ? RaftErrorCode.NoLeader : RaftErrorCode.Poisoned,
        $"{state.Reason} " + (state.Remedy ?? (state.Level == TrustLevel.Wrong
            ? "This store does not serve the group until it has the state of another store."
            : "This store serves the group when it has verified its state.")),
        state.Level == TrustLevel.Wrong);

    private sealed record Published(TrustState State, StateRefusal? Refusal);
}
