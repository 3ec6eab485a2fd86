using Sampan.Base;

namespace Sampan.MultiRaft.Requests;

/// <summary>
/// Measures the stages of proposals if the observer asks for it. The sender's thread calls <see cref="Posted"/>, then
/// workers call the others. A run is measured once, up to its last entry.
/// </summary>
internal sealed class ProposalClock
{
    private readonly IStoreEvents _observer;
    private readonly MonotonicClock _clock;

    /// <summary>Creates it for an observer.</summary>
    public ProposalClock(IStoreEvents observer, MonotonicClock clock)
    {
        _observer = observer;
        _clock = clock;
    }

    /// <summary>A caller proposes a command.</summary>
    public void Posted(PendingRequest proposal)
    {
        if (_observer.MeasuresProposals)
        {
            proposal.PostedAt = _clock.Now;
        }
    }

    /// <summary>A worker begins to process the proposal.</summary>
    public void Begun(PendingRequest proposal)
    {
        if (proposal.PostedAt != default)
        {
            proposal.BegunAt = _clock.Now;
        }
    }

    /// <summary>The proposal is committed.</summary>
    public void Committed(IResultWaiter waiter)
    {
        if (waiter is PendingRequest proposal && proposal.PostedAt != default)
        {
            proposal.CommittedAt = _clock.Now;
        }
    }

    /// <summary>The proposal is applied. Called before it is settled.</summary>
    public void Applied(IResultWaiter waiter)
    {
        if (waiter is PendingRequest proposal && proposal.PostedAt != default)
        {
            _observer.OnApplied(new ProposalTimes(
                proposal.BegunAt.Since(proposal.PostedAt),
                proposal.CommittedAt.Since(proposal.BegunAt),
                _clock.Now.Since(proposal.CommittedAt)));
        }
    }
}
