using Sampan.Guarding;

namespace Sampan.Durability;

/// <summary>Decides whether a state on disk may commit.</summary>
internal static class CommitRules
{
    /// <summary>
    /// A replica with doubts leaves its data unchanged, so that the previous build can start again, and a restart
    /// finds the doubts again. Only a replica that catches up on a long log must commit before it is verified.
    /// </summary>
    /// <param name="trust">The trust of the replica. A dispute is recorded, so it outlasts a restart.</param>
    /// <param name="isReplayPending">Whether the replica has not reached its recorded results yet.</param>
    /// <param name="isFull">Whether the transaction has reached its size.</param>
    public static bool Allow(Trust trust, bool isReplayPending, bool isFull)
    {
        if (isReplayPending || trust.IsWrong || trust.Has(Doubts.ReadInPart))
        {
            return false;
        }

        return trust.Serves || trust.IsDisputed || isFull;
    }
}
