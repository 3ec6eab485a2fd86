using Confluent.Kafka;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: members create the queue on demand, and keep its messages through failures.</summary>
[Trait("Level", "Slow")]
public sealed class QueueHostingTests : IDisposable
{
    private static readonly TopicPartition _orders = new("orders", 0);

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-queue-").FullName;

    [Fact]
    public async Task A_local_server_creates_a_topic_on_first_use()
    {
        await using var cluster = await LocalServer.StartAsync();
        using var producer = QueueMembers.Producer(cluster.KafkaAddress);
        var sent = await producer.ProduceAsync("orders", new Message<Null, string> { Value = "2 apples" });
        Assert.Equal(["2 apples"], QueueMembers.Read(cluster.KafkaAddress, sent.TopicPartition, 1));
    }

    [Fact]
    public async Task The_queue_has_no_group_and_no_file_before_it_needs_them()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        await member.PutAsync("key", "value");
        await member.Server.Published;
        var folder = Path.Combine(member.Options.DataPath, "queue");
        Assert.Equal([1UL], Groups());

        await member.Server.Queue.EnsureAsync(CancellationToken.None);
        Assert.Equal([1UL, 2UL], Groups());
        Assert.False(Directory.Exists(folder));

        using var producer = QueueMembers.Producer(QueueMembers.AddressOf(member));
        await producer.ProduceAsync(_orders, new Message<Null, string> { Value = "first" });
        Assert.True(Directory.Exists(folder));
        Assert.DoesNotContain((1UL << 32) + 1, Groups()); // The first region of keys.
        Assert.False(Directory.Exists(Path.Combine(member.Options.DataPath, "regions")));

        ulong[] Groups() => [.. (member.Server.Host.Groups?.List() ?? []).Select(group => group.Id.Value)];
    }

    [Fact]
    public async Task Messages_and_the_new_address_are_there_after_a_restart()
    {
        var options = QueueMembers.OptionsOf(1, _folder)[0];
        await using (var first = await new TestStore(options).StartAsync())
        {
            await SendAsync(QueueMembers.AddressOf(first), Numbers(0, 10));
        }

        var moved = options with { KafkaEndpoint = QueueMembers.OptionsOf(1, _folder)[0].KafkaEndpoint };
        await using var again = await new TestStore(moved).StartAsync();
        await SendAsync(QueueMembers.AddressOf(again), Numbers(10, 10));
        Assert.Equal(Numbers(0, 20), QueueMembers.Read(QueueMembers.AddressOf(again), _orders, 20));
    }

    [Fact]
    public async Task Each_message_is_stored_once_and_in_order_when_its_leader_stops_without_notice()
    {
        await using var cluster = await TestCluster.StartAsync(QueueMembers.OptionsOf(3, _folder));
        var address = QueueMembers.AddressOf(cluster.Stores);
        using var producer = QueueMembers.Producer(address);
        await SendAsync(producer, Numbers(0, 100));
        var region = new GroupId((await TopicAsync(cluster.Stores[0])).Regions[0]);
        TestStore? leader = null;
        await QueueMembers.UntilAsync(
            () => (leader = cluster.Stores.FirstOrDefault(one => one.Server.Queue.Leads(region))) is not null);
        Assert.NotNull(leader);

        var underWay = SendAsync(producer, Numbers(100, 800));
        await leader.DisposeAsync();
        await Task.WhenAll(underWay, SendAsync(producer, Numbers(900, 100)));
        Assert.Equal(Numbers(0, 1000), QueueMembers.Read(address, _orders, 1000));
        Assert.Equal(1000, (await producer.ProduceAsync(_orders, new() { Value = "last" })).Offset.Value);
    }

    [Fact]
    public async Task Expired_messages_and_deleted_topics_are_deleted()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        await SendAsync(QueueMembers.AddressOf(member), Numbers(0, 10));
        var (queue, topic) = (member.Server.Queue, await TopicAsync(member));
        var machine = await queue.ReadLatestAsync(new GroupId(topic.Regions[0]), CancellationToken.None);
        var now = queue.Time.GetUtcNow();
        Assert.Empty(QueueJobs.PlanDeletions(machine, queue.Catalog.View, now.AddDays(6), NoHold));
        // A member whose copy of the catalog is older than the topic must not take it for deleted.
        Assert.Empty(QueueJobs.PlanDeletions(machine, Sampan.Queue.Catalog.CatalogView.Empty, now, NoHold));

        var expiry = Assert.Single(QueueJobs.PlanDeletions(machine, queue.Catalog.View, now.AddDays(8), NoHold));
        await queue.ProposeAsync(machine.Group, expiry, CancellationToken.None);
        Assert.Equal(10, QueueMembers.StatusOf(member, topic, 0)?.StartOffset);

        await queue.Catalog.ProposeAsync(new DeleteTopic("orders"), term: null, CancellationToken.None);
        await QueueMembers.UntilAsync(() => machine.GetPartitions().Length == 0);

        static RetentionHold NoHold(Sampan.Queue.Catalog.Topic any, int partition) => RetentionHold.None;
    }

    [Fact]
    public async Task A_nearly_full_disk_refuses_messages_and_accepts_deletions()
    {
        await using var member = new TestStore(QueueMembers.OptionsOf(1, _folder)[0]);
        var (queue, free) = (member.Server.Queue, 0.5);
        queue.Regions.Space = new(_ => free);
        await member.StartAsync();
        await SendAsync(QueueMembers.AddressOf(member), Numbers(0, 1));
        var topic = await TopicAsync(member);
        var region = new GroupId(topic.Regions[0]);
        free = 0.01;
        await QueueMembers.UntilAsync(() => queue.Regions.Space.Refusal is not null);

        var refused = await Assert.ThrowsAsync<RaftException>(
            () => queue.ProposeAsync(region, QueueCommands.Append(), CancellationToken.None).AsTask());
        Assert.Equal(RaftErrorCode.NoSpace, refused.Code);
        Assert.Contains("delete topics", refused.Message, StringComparison.Ordinal);
        var all = QueueCommands.Trim(new PartitionTrim(new PartitionId(topic.Id, 0), -1));
        await queue.ProposeAsync(region, all, CancellationToken.None);
        Assert.Equal(1, QueueMembers.StatusOf(member, topic, 0)?.StartOffset);

        free = 0.5;
        await SendAsync(QueueMembers.AddressOf(member), Numbers(1, 1));
        Assert.Equal(["1"], QueueMembers.Read(QueueMembers.AddressOf(member), _orders, 1));
    }

    [Fact]
    public async Task A_member_without_an_address_stores_messages_but_leads_nothing()
    {
        var options = QueueMembers.OptionsOf(3, _folder);
        await using var cluster = await TestCluster.StartAsync(
            [options[0], .. options[1..].Select(one => one with { KafkaEndpoint = null })]);
        var first = cluster.Stores[0];
        await SendAsync(QueueMembers.AddressOf(first), Numbers(0, 10));
        var topic = await TopicAsync(first);
        await QueueMembers.UntilAsync(() => first.Server.Queue.Catalog.Status?.IsLeader == true
            && cluster.Stores.All(member => QueueMembers.StatusOf(member, topic, 0)?.EndOffset == 10));
        Assert.Equal(first.Options.Self.Id, Assert.Single(first.Server.Queue.Catalog.View.Members).Store);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string[] Numbers(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(number => FormattableString.Invariant($"{number}"))];

    private static async Task SendAsync(string address, string[] values)
    {
        using var producer = QueueMembers.Producer(address);
        await SendAsync(producer, values);
    }

    private static async Task SendAsync(IProducer<Null, string> producer, string[] values) =>
        await Task.WhenAll(values.Select(value => producer.ProduceAsync(_orders, new() { Value = value })));

    private static async Task<Sampan.Queue.Catalog.Topic> TopicAsync(TestStore member) =>
        await member.Server.Queue.FindTopicAsync("orders", CancellationToken.None)
            ?? throw new InvalidOperationException("the topic does not exist");
}
