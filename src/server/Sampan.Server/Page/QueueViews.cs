using System.Text.Json.Nodes;
using Sampan.Etcd.Machine.Users;
using Sampan.MultiRaft.Abstractions;
using Sampan.Operations.Views;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine;
using Sampan.Server.Queue;

namespace Sampan.Server.Page;

/// <summary>Lists the topics and consumer groups that a user may see. Only one page is read from the regions.</summary>
internal sealed class QueueViews(QueueStore queue)
{
    // A region without a leader must not hide the topics of the others.
    private static readonly TimeSpan _regionTime = TimeSpan.FromSeconds(2);

    /// <summary>Lists topics by name, with their sizes.</summary>
    public async Task<JsonObject> ListTopicsAsync(ViewFields request, AuthUser? user, CancellationToken cancellation)
    {
        var rights = RightsOf(user);
        var view = await ReadViewAsync(cancellation).ConfigureAwait(false);
        var only = request.Find("topic");
        var (page, total) = request.SelectPage(
            view.Topics.Where(topic => IsSelected(topic.Name, only) && rights.MaySee(topic.Name))
                .OrderBy(topic => topic.Name, StringComparer.Ordinal),
            topic => topic.Name);
        var statuses = await ReadStatusesAsync(page, cancellation).ConfigureAwait(false);
        return request.PageOf(
            page.Select(topic => new JsonObject
            {
                ["name"] = topic.Name,
                ["isDead"] = DeadLetters.IsTopic(topic.Name),
                ["partitions"] = topic.Partitions,
                ["messages"] = statuses[topic.Id]?.Sum(status => status.CountFrom(0)),
                ["bytes"] = statuses[topic.Id]?.Sum(status => status.SizeBytes),
            }),
            total);
    }

    /// <summary>Lists each consumer group with each of its topics, and its lag there.</summary>
    public async Task<JsonObject> ListGroupsAsync(ViewFields request, AuthUser? user, CancellationToken cancellation)
    {
        var rights = RightsOf(user);
        var view = await ReadViewAsync(cancellation).ConfigureAwait(false);
        var groups = view.Topics.Count == 0 ? [] : await queue.Catalog
            .ReadAsync(new ListConsumerGroups().Read, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
        var only = request.Find("topic");
        var (page, total) = request.SelectPage(
            from summary in groups
            where rights.MaySeeGroup(summary.Name)
            from read in summary.ListTopics()
            let topic = view.FindTopic(read.Topic)
            where topic is not null && IsSelected(topic.Name, only) && rights.MaySee(topic.Name)
            select (Group: summary, Topic: topic, read.Offsets),
            one => $"{one.Group.Name} {one.Topic.Name}");

        // The ends are read after the offsets, so no lag is too low.
        var statuses = await ReadStatusesAsync(page.Select(one => one.Topic), cancellation).ConfigureAwait(false);
        return request.PageOf(
            page.Select(one => new JsonObject
            {
                ["name"] = one.Group.Name,
                ["topic"] = one.Topic.Name,
                ["members"] = one.Group.Members,
                ["lag"] = statuses[one.Topic.Id] is { } known ? LagOf(known, one.Offsets) : null,
            }),
            total);
    }

    private static KafkaRights RightsOf(AuthUser? user) => user is null ? KafkaRights.All : KafkaUsers.RightsOf(user);

    private static bool IsSelected(string topic, string? only) =>
        only is null || string.Equals(topic, only, StringComparison.Ordinal);

    private static long LagOf(PartitionStatus[] statuses, IEnumerable<CommittedOffset> committed)
    {
        var offsets = committed.ToDictionary(one => one.Partition, one => one.Offset);
        return statuses.Select((status, number) => status.CountFrom(offsets.GetValueOrDefault(number))).Sum();
    }

    private async Task<CatalogView> ReadViewAsync(CancellationToken cancellation) => queue.Catalog.Status is null
        ? CatalogView.Empty
        : await queue.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false);

    // Returns null for a topic of which a region does not answer.
    private async Task<Dictionary<long, PartitionStatus[]?>> ReadStatusesAsync(
        IEnumerable<Topic> topics, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(_regionTime, queue.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var regions = new QueueRegions(queue, either.Token);
        var reads = topics.DistinctBy(topic => topic.Id).ToDictionary(topic => topic.Id, regions.ReadStatusesAsync);
        await ((Task)Task.WhenAll(reads.Values)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var statuses = new Dictionary<long, PartitionStatus[]?>();
        foreach (var (topic, read) in reads)
        {
            statuses[topic] = read.IsCompletedSuccessfully ? await read.ConfigureAwait(false) : null;
        }

        return statuses;
    }
}
