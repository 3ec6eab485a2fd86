namespace Sampan.Regions.Health;

/// <summary>Decides which replicas of a region have wrong keys.</summary>
internal static class HashVote
{
    /// <summary>
    /// Returns the stores that differ from a majority of all voters; none if no hash has such a majority. Learners do
    /// not count for it, because they can have copied their keys from one wrong replica. An only voter also needs a
    /// second store with its hash, because it is as likely to be wrong as its learner.
    /// </summary>
    /// <param name="parties">For each hash at one index of the log, the stores that have it.</param>
    /// <param name="voters">All voters, also those without a hash.</param>
    public static ulong[] FindOutvoted(IReadOnlyList<ulong[]> parties, IReadOnlyCollection<ulong> voters)
    {
        var majority = parties.FirstOrDefault(
            party => party.Length > 1 && 2 * party.Count(voters.Contains) > voters.Count);
        return majority is null ? [] : [.. parties.SelectMany(party => party).Except(majority)];
    }
}
