using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Hosting;
using Sampan.Server.Health;

namespace Sampan.Server.Queue;

/// <summary>The limits for what Kafka clients can make a member remember. Any thread.</summary>
internal static class QueueLimits
{
    /// <summary>Returns the use of each limit, without a request; nothing before the first use of the queue.</summary>
    public static IReadOnlyList<LimitUse> Get(QueueStore queue, StoreKafka? kafka)
    {
        if (queue.Catalog.Status is null)
        {
            return [];
        }

        var (view, use) = (queue.Catalog.View, queue.Catalog.Use);
        var (producers, topic) = queue.Machines.Machines.Select(machine => machine.State.Producers.GetUse())
            .DefaultIfEmpty().Max();
        return
        [
            new(
                "partitions",
                view.Topics.Sum(one => one.Partitions),
                CatalogState.PartitionsMax,
                NameOf(view.Topics.MaxBy(one => one.Partitions)),
                "delete unused topics with `sampan topics delete NAME`"),
            OfGroups("consumer_groups", use.Groups),
            OfGroups("offsets", use.Offsets),
            OfGroups("offset_metadata", use.Metadata),
            new(
                "region_producers",
                producers,
                queue.RegionProducersMax,
                NameOf(view.FindTopic(topic)),
                "make applications reuse their producers, or raise kafka-max-producers"),
            .. kafka?.GetLimits() ?? [],
        ];
    }

    /// <summary>Returns the limits of which clients use at least 80 %.</summary>
    public static IEnumerable<Problem> FindProblems(IEnumerable<LimitUse> limits) =>
        from limit in limits
        where 5 * limit.Used >= 4 * limit.Max
        select new Problem(
            "limit",
            Severity.Warning,
            limit.Name,
            $"Clients of the queue use {limit.Used} of {limit.Max} in the limit {limit.Name}"
            + (limit.LargestUser is { } user ? $"; the largest user is: {user}." : "."),
            $"To make room, {limit.Remedy}.");

    private static string? NameOf(Topic? topic) => topic is null ? null : $"topic {topic.Name}";

    // Clients choose the names, so a command that an administrator may paste contains only harmless ones.
    private static LimitUse OfGroups(string name, ConsumerUse.Share share)
    {
        var user = share.Family switch
        {
            null => null,
            "" => "consumer groups with random names",
            var family => $"consumer groups that begin with {PlainText.Name(family)}",
        };
        var groups = share.Family is [not '-', .., '-' or '_' or '.'] prefix
            && prefix.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.')
                ? $"{prefix} --prefix"
                : "GROUP";
        return new(name, share.Used, share.Max, user, $"delete unused groups with `sampan consumers delete {groups}`");
    }
}
