namespace Sampan.MultiRaft.Peers;

/// <summary>
/// Decides which stores are accepted: a complete table. docs/internals/identity.md has a copy with the reasons.
/// </summary>
internal static class PeerRules
{
    /// <summary>The number of election timeouts after which a process counts as silent, or as running.</summary>
    public const int ProcessTicks = 3;

    /// <summary>The decision for the known facts and the incarnation in the handshake.</summary>
    public static PeerDecision For(PeerKnowledge known, PeerClaim claim) => (known, claim) switch
    {
        // A committed incarnation overrides a recorded one.
        (PeerKnowledge.Committed, PeerClaim.Same) => PeerDecision.Accept,
        (PeerKnowledge.Committed, _) => PeerDecision.Lost,

        // A16: the store may have lost votes and entries that it acknowledged to this group.
        (PeerKnowledge.Recorded, PeerClaim.Same) => PeerDecision.Record,
        (PeerKnowledge.Recorded, _) => PeerDecision.Lost,

        // The rows above come first: if each store has known another disk of the other, neither can stop the other.
        (_, PeerClaim.KnewAnotherDisk) => PeerDecision.GiveUp,

        (PeerKnowledge.Named or PeerKnowledge.Unknown, PeerClaim.Same) => PeerDecision.Impossible,
        (PeerKnowledge.Named, _) => PeerDecision.Record,

        // It is in no local group, so nothing depends on its incarnation, and nothing about it is written. A store
        // without a replica accepts every store of its cluster, because the leader that adds it may be unknown to it.
        (PeerKnowledge.Listed, _) => PeerDecision.Accept,
        (_, PeerClaim.Same or PeerClaim.KnowsUs) => PeerDecision.Accept,
        _ => PeerDecision.Unknown,
    };

    /// <summary>The decision about a second process with the incarnation of a connected store.</summary>
    /// <param name="silentTicks">The election timeouts since the last facts of the first process.</param>
    /// <param name="answeredTicks">Those in which it has sent facts, since the second process first connected.</param>
    public static ProcessDecision ForSecondProcess(int silentTicks, int answeredTicks) =>
        (silentTicks, answeredTicks) switch
        {
            ( >= ProcessTicks, _) => ProcessDecision.Replace,
            (_, > ProcessTicks) => ProcessDecision.Stop,
            _ => ProcessDecision.Wait,
        };
}
