using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Hosting;

namespace Sampan.Queue.Kafka;

/// <summary>Derives the leader epoch of a partition from the Raft term of its region.</summary>
/// <remarks>
/// A client ignores Metadata with a lower epoch than it has seen, so a late response cannot send it to a former leader.
/// But librdkafka remembers the epoch by the name of the topic, and never finds the leader again if the epoch falls.
/// The term alone would fall in three cases:
/// <list type="number">
/// <item>A new cluster replaces the old one. So the epochs of a topic begin at the second of its creation.</item>
/// <item>A cluster is recovered from a member that missed elections. So each recovery skips epochs.</item>
/// <item>A topic is created again or restored in a region with a much lower term, or one copy is recovered twice. So
/// such a topic has no epoch at first, which makes clients forget theirs.</item>
/// </list>
/// </remarks>
internal static class LeaderEpochs
{
    /// <summary>Kafka's value for a missing epoch.</summary>
    public const int None = -1;

    // The beginning of 2026, in Unix seconds. The limit leaves room for terms, even if a clock was far ahead.
    private const long OriginSeconds = 1_767_225_600;
    private const int FirstMax = 2_000_000_000;
    private const ulong SkippedByRecovery = 1 << 20;

    // By default, even an idle client asks for Metadata every five minutes.
    private const long ForgettingMs = 10 * 60 * 1000;

    /// <summary>Returns the lowest epoch of a topic's leaders. It is above the epoch of stored batches.</summary>
    public static int FirstOf(Topic topic) => (int)Math.Clamp((BeginMsOf(topic) / 1000) - OriginSeconds, 1, FirstMax);

    /// <summary>Returns the epoch of a topic's partitions in one region.</summary>
    public static int Of(Topic topic, RegionLeadership region)
    {
        // A response without a leader must not replace one that names the leader of the same term.
        var term = region is { Leader: 0, Term: > 0 } ? region.Term - 1 : region.Term;
        return int.CreateSaturating((ulong)FirstOf(topic) + term + (region.RecoveryGeneration * SkippedByRecovery));
    }

    /// <summary>Whether Metadata reports the epochs of a topic.</summary>
    public static bool AreReported(Topic topic, CatalogView view, DateTimeOffset now, long restoredMs = 0)
    {
        if (Math.Abs(now.ToUnixTimeMilliseconds() - restoredMs) < ForgettingMs)
        {
            return false;
        }

        var hasPredecessor = view.WasDeleted(topic.Name) || BeginMsOf(topic) > topic.Id;
        return !hasPredecessor || now.ToUnixTimeMilliseconds() - BeginMsOf(topic) >= ForgettingMs;
    }

    // The ID of a topic is the time of its creation. A restored topic begins later, together with its catalog.
    private static long BeginMsOf(Topic topic) => Math.Max(topic.Id, NextProducerId.TimeMsOf(topic.FirstProducerId));
}
