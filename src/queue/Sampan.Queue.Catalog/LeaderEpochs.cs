using Sampan.Queue.Catalog.Commands;

namespace Sampan.Queue.Catalog;

/// <summary>Derives the leader epochs of a partition from its lives, and from the Raft term of its region.</summary>
/// <remarks>
/// A client ignores Metadata with a lower epoch than it has seen, so a late response cannot send it to a former leader.
/// It remembers the epoch by the name of the topic, so the epoch must also rise from one life to the next. A counter
/// could not tell two restores of one backup apart. So a life is named by the second at which it begins.
/// </remarks>
internal static class LeaderEpochs
{
    /// <summary>Kafka's value for a missing epoch.</summary>
    public const int None = -1;

    // The beginning of 2026, in Unix seconds. The limit leaves room for terms, even if a clock was far ahead.
    private const long OriginSeconds = 1_767_225_600;
    private const int FirstMax = 2_000_000_000;

    // The terms can fall in a recovery, and a partition without a stored life has nothing else to raise its epoch.
    private const ulong SkippedByRecovery = 1 << 20;

    // After a loss, all lives begin so far ahead of the clock, and so above the partitions without a stored life.
    private static readonly TimeSpan _leadAfterLoss = TimeSpan.FromSeconds(16 * SkippedByRecovery);

    // The epoch of a new topic can be ahead of its life by the elections that the catalog has not heard of.
    private static readonly TimeSpan _unknownElections = TimeSpan.FromHours(1);

    /// <summary>Returns the lowest epoch of the leaders in a partition's present life.</summary>
    public static int FirstOf(Topic topic, int number) => topic.LivesOf(number) is [.., var life]
        ? life.Epoch
        : AtTime(Math.Max(topic.Id, NextProducerId.TimeMsOf(topic.FirstProducerId)));

    /// <summary>Returns the epoch of a partition's leader.</summary>
    public static int OfLeader(Topic topic, int number, RegionTerm region)
    {
        var elections = topic.LivesOf(number) is [.., var life]
            ? region.Term - Math.Min(life.Term, region.Term)
            : region.Term + (region.RecoveryGeneration * SkippedByRecovery);
        return int.CreateSaturating((ulong)FirstOf(topic, number) + elections);
    }

    /// <summary>Returns the epoch of the life that has an offset; 0 if it is from before the stored lives.</summary>
    public static int OfOffset(Topic topic, int number, long offset)
    {
        var epoch = 0;
        foreach (var life in topic.LivesOf(number))
        {
            epoch = life.Offset <= offset ? life.Epoch : epoch;
        }

        return epoch;
    }

    /// <summary>Returns the offset from which the messages of an earlier epoch are lost, and others follow.</summary>
    public static long EndOf(Topic topic, int number, int epoch) =>
        Array.Find(topic.LivesOf(number), life => life.Epoch > epoch)?.Offset ?? EpochEntry.AfterJump;

    /// <summary>Returns the epoch of a new partition, whose predecessor has reached an epoch.</summary>
    public static int After(int epoch, DateTimeOffset now, bool hasHadLoss) => Math.Max(
        int.CreateSaturating(epoch + 1L), AtTime((hasHadLoss ? now + _leadAfterLoss : now).ToUnixTimeMilliseconds()));

    /// <summary>Returns the epoch of a life that follows a loss, given the highest known epoch.</summary>
    public static int AfterLoss(int epoch, DateTimeOffset now) =>
        After(epoch, now + _unknownElections, hasHadLoss: true);

    private static int AtTime(long timeMs) => (int)Math.Clamp((timeMs / 1000) - OriginSeconds, 1, FirstMax);
}
