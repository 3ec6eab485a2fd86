using Sampan.Base;
using Step = (Sampan.Guarding.Trust Next, Sampan.Guarding.TrustActions Actions);

namespace Sampan.Guarding;

/// <summary>
/// The state of a replica's trust, with all of its causes. <see cref="After"/> is the table of docs/internals/trust.md,
/// and the only code that decides whether a replica serves.
/// </summary>
internal readonly record struct Trust(TrustState State, Doubts Causes = Doubts.None)
{
    /// <summary>Whether callers may use the state.</summary>
    public bool Serves => State is TrustState.Serving or TrustState.Confirmed;

    /// <summary>Whether the replica compares its state with the other replicas.</summary>
    public bool Compares => State is TrustState.Comparing or TrustState.Unverifiable;

    /// <summary>Whether the state is wrong, so that the replica applies nothing.</summary>
    public bool IsWrong => State is TrustState.AwaitingCopy or TrustState.Unrepairable;

    /// <summary>Whether the replica waits for an operator, so that requests fail at once.</summary>
    public bool IsRefused => State is TrustState.Unverifiable or TrustState.Unrepairable;

    /// <summary>Whether the replica waits for a majority or an operator to choose among different states.</summary>
    public bool IsDisputed => Has(Doubts.Disputed) && !IsWrong;

    /// <summary>Whether the state and the causes fit together.</summary>
    public bool IsValid => IsWrong == Has(Doubts.Wrong)
        && (!IsDisputed || State == TrustState.Unverifiable)
        && (State == TrustState.Replaying || Serves == (Causes == Doubts.None));

    /// <summary>Whether the replica has any of these causes.</summary>
    public bool Has(Doubts any) => (Causes & any) != Doubts.None;

    /// <summary>
    /// Returns the next trust, and what the replica must do. An event that does not apply changes nothing.
    /// </summary>
    /// <param name="happened">The event.</param>
    /// <param name="doubts">The doubts that come with it.</param>
    /// <param name="isAccepted">Whether the operator lets a replica serve that no other replica can verify.</param>
    public Step After(TrustEvent happened, Doubts doubts, bool isAccepted)
    {
        Invariant.Holds(IsValid);
        var step = happened switch
        {
            TrustEvent.ReplayBegan when State == TrustState.Serving => To(TrustState.Replaying, Causes),
            TrustEvent.ReplayEnded when State == TrustState.Replaying => EndReplay(),
            TrustEvent.Found => Find(doubts),
            TrustEvent.CopyInstalled => To(TrustState.Serving, Doubts.None),
            TrustEvent.Settled when IsDisputed => Settle(),
            _ when IsDisputed => To(State, Causes),
            TrustEvent.PeerAgrees when Compares && Has(Doubts.ReadInPart) => Find(Doubts.Differs),
            TrustEvent.PeerAgrees when Compares => Confirm(TrustActions.None),
            TrustEvent.PeerServes when IsWrong => To(TrustState.AwaitingCopy, Causes),
            TrustEvent.LeaderServes when IsWrong => To(TrustState.AwaitingCopy, Causes, TrustActions.AskForCopy),
            TrustEvent.NoPeerServes or TrustEvent.PeerMissing when IsWrong => Refuse(TrustState.Unrepairable),
            TrustEvent.NoPeerServes when Compares => DecideAlone(doubts, Doubts.LostRecord, isAccepted),
            TrustEvent.PeerMissing when Compares =>
                DecideAlone(doubts, Doubts.LostRecord | Doubts.Crashed, isAccepted),

            // Local reads need no majority. The next command from before the start raises the doubt again.
            TrustEvent.NoLeader when this == new Trust(TrustState.Comparing, Doubts.Missed) =>
                To(TrustState.Serving, Doubts.None),
            _ => To(State, Causes),
        };
        Invariant.Holds(step.Next.IsValid);
        Invariant.Holds(step.Next.Serves || happened == TrustEvent.Settled || step.Next.Causes.HasFlag(Causes));
        Invariant.Holds(!IsWrong || step.Next.IsWrong || happened == TrustEvent.CopyInstalled);
        return step;
    }

    private static Step To(TrustState state, Doubts causes, TrustActions actions = TrustActions.None) =>
        (new Trust(state, causes), actions);

    private Step EndReplay() => Causes == Doubts.None
        ? To(TrustState.Serving, Doubts.None, TrustActions.SaveState)
        : To(TrustState.Comparing, Causes);

    private Step Find(Doubts found)
    {
        if ((found & Doubts.Wrong) != Doubts.None && !IsWrong)
        {
            return To(TrustState.AwaitingCopy, Causes | found, TrustActions.Report);
        }

        if (found.HasFlag(Doubts.Disputed) && !Has(Doubts.Disputed | Doubts.Wrong))
        {
            return To(TrustState.Unverifiable, Causes | found, TrustActions.Report);
        }

        var added = State == TrustState.Confirmed ? found & ~Doubts.Unrecorded : found;
        return To(Serves && added != Doubts.None ? TrustState.Comparing : State, Causes | added);
    }

    // A comparison cannot see what a replica has not read, so that cause remains.
    private Step Settle() => Has(Doubts.ReadInPart)
        ? To(TrustState.Comparing, Causes & ~Doubts.Disputed)
        : Confirm(TrustActions.None);

    private Step Confirm(TrustActions actions) =>
        To(TrustState.Confirmed, Doubts.None, Has(Doubts.OfNewBuild) ? actions | TrustActions.SaveState : actions);

    private Step Refuse(TrustState refusing) =>
        To(refusing, Causes, State == refusing ? TrustActions.None : TrustActions.Report);

    // A peer that runs the same build has applied the same commands, so what it has found holds here too.
    private Step DecideAlone(Doubts ofPeers, Doubts unverifiable, bool isAccepted)
    {
        if (ofPeers.HasFlag(Doubts.Disputed))
        {
            return Find(Doubts.Disputed);
        }

        var obstacles = ofPeers & (Doubts.OtherResults | Doubts.Differs);
        if (Has(Doubts.Unrecorded))
        {
            obstacles |= (Causes | ofPeers) & unverifiable;
        }

        if (obstacles == Doubts.None)
        {
            return Confirm(TrustActions.None);
        }

        return isAccepted ? Confirm(TrustActions.Warn) : Refuse(TrustState.Unverifiable);
    }
}
