using Sampan.Base;

namespace Sampan.Balancing;

/// <summary>The decisions of the balancer, as pure functions.</summary>
internal static class BalancingRules
{
    /// <summary>So many failures in a row are no chance, however few calls there are.</summary>
    public const int FailuresInRowMin = 5;

    /// <summary>With fewer calls in 10 seconds, a share of failures can be chance.</summary>
    public const int CallsMin = 20;

    /// <summary>The time until the first trial call of an ejected instance. It doubles after each trial.</summary>
    public static readonly TimeSpan EjectionMin = TimeSpan.FromSeconds(10);

    /// <summary>The longest time between two trial calls.</summary>
    public static readonly TimeSpan EjectionMax = TimeSpan.FromMinutes(5);

    // Shorter pauses are usual, such as those of the garbage collector.
    private static readonly TimeSpan _patienceMin = TimeSpan.FromSeconds(1);

    /// <summary>Returns the rank of an instance. The lowest rank that has an instance gets all calls.</summary>
    /// <param name="tier">What the registry says about it.</param>
    /// <param name="ejection">Why it is avoided; none if its trial call is due.</param>
    /// <param name="isZoneUsable">Whether at least half of the selected instances are not ejected.</param>
    public static int RankOf(Tier tier, Ejection ejection, bool isZoneUsable) => (tier, ejection) switch
    {
        (Tier.Selected, Ejection.None) => 0,
        (Tier.OtherZone, Ejection.None) => isZoneUsable ? 1 : 0,
        (not Tier.Reserve, Ejection.Failing) => 2,
        (Tier.Reserve, Ejection.None) => 3,
        (not Tier.Reserve, _) => 4,
        _ => 5,
    };

    /// <summary>
    /// Judges a gRPC call that has ended without a status. A subscription normally ends like that, when its caller
    /// cancels it between two messages. A call with a deadline is no subscription.
    /// </summary>
    public static Outcome OutcomeWithoutStatus(StreamEnd end, bool hasMessage, bool hasDeadline) => end switch
    {
        StreamEnd.Left => Outcome.Success,
        StreamEnd.LeftWaiting when hasMessage && !hasDeadline => Outcome.Success,
        _ => Outcome.Failure,
    };

    /// <summary>Whether an instance fails so often that a comparison with its peers is worthwhile.</summary>
    public static bool FailsOften(int failuresInRow, int calls, int failures)
    {
        var hasHighShare = calls >= CallsMin && 5 * failures >= calls;
        return hasHighShare || failuresInRow >= FailuresInRowMin;
    }

    /// <summary>
    /// Whether a share of failures is three times that of a good peer. Otherwise, the likely cause is the requests or a
    /// shared dependency. The lower quartile is good even if most instances are sick, and is no lucky outlier.
    /// </summary>
    public static bool IsOutlier(double share, IReadOnlyList<double> peers) =>
        peers.Count > 0 && share >= 3 * peers.Order().ElementAt((peers.Count - 1) / 4);

    /// <summary>Returns how long an instance may answer nothing, if the fastest one usually needs this time.</summary>
    public static TimeSpan PatienceOf(TimeSpan fastest) => 10 * fastest > _patienceMin ? 10 * fastest : _patienceMin;

    /// <summary>Returns the time until the next trial, which is longer if the instance has not recovered.</summary>
    /// <param name="last">The time of its last ejection; zero if there was none.</param>
    /// <param name="inUse">For how long it has been in use since then.</param>
    public static TimeSpan NextEjection(TimeSpan last, TimeSpan inUse) =>
        inUse >= last ? EjectionMin : Backoff.Next(last, EjectionMin, EjectionMax);
}
