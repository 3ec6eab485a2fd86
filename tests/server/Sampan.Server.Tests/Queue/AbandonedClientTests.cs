using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine;
using Sampan.Server.Queue;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: what former producers and consumers have left does not block other applications.</summary>
[Trait("Level", "Slow")]
public sealed class AbandonedClientTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-abandoned-").FullName;

    private static CancellationToken None => CancellationToken.None;

    [Fact]
    public async Task Only_groups_without_members_and_offsets_are_deleted_before_their_retention_ends()
    {
        var retention = TestStore.From(("kafka-group-retention", "2d")).KafkaGroupRetention;
        var options = QueueMembers.OptionsOf(1, _folder)[0] with { KafkaGroupRetention = retention };
        await using var member = await new TestStore(options).StartAsync();
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync("t");
        var queue = member.Server.Queue;
        foreach (var group in (string[])["probe", "stopped", "deleted"])
        {
            var joined = await socket.CallAsync($"11 0 '{group} i600000 ' 'consumer #1 'range *");
            Assert.Equal(0, joined.ReadInt16());
            _ = (joined.ReadInt32(), joined.ReadString());
            Assert.Equal(0, (await socket.CallAsync($"13 0 '{group} '{joined.ReadString()}")).ReadInt16());
        }

        Assert.Equal(ConsumerError.None, await CommitAsync(socket, "stopped"));
        await queue.Catalog.ProposeAsync(new DeleteConsumerGroup("deleted"), term: null, None);
        var term = await queue.Consumers.FindAsync(None);
        Assert.NotNull(term);

        await term.Capacity.SweepAsync(kept: 0, None);

        var groups = await queue.Catalog.ReadAsync(new ListConsumerGroups().Read, ReadConsistency.Local, None);
        Assert.Equal("stopped", Assert.Single(groups).Name);
        Assert.Equal(1, term.Call((coordinator, _) => coordinator.Count));
        Assert.Equal(ConsumerError.None, await CommitAsync(socket, "probe"));

        foreach (var (days, left) in ((int, int)[])[(1, 2), (3, 0)])
        {
            await term.Capacity.ExpireAsync(queue.Time.GetUtcNow().AddDays(days), None);
            groups = await queue.Catalog.ReadAsync(new ListConsumerGroups().Read, ReadConsistency.Local, None);
            Assert.Equal(left, groups.Length);
        }
    }

    [Fact]
    public async Task The_last_offsets_are_reserved_for_other_applications()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync("t");
        var queue = member.Server.Queue;
        await queue.AddPartitionsAsync("t", 1000, isDryRun: false, None);
        TopicOffsets[] offsets = [new("t", [.. Enumerable.Range(0, 1000).Select(n => new CommittedOffset(n, 0, ""))])];
        for (var i = 0; i < 90; i++)
        {
            await queue.Catalog.ProposeAsync(new CommitOffsets($"cache-{i}", -1, offsets), term: null, None);
        }

        Assert.Equal(ConsumerError.InvalidCommitOffsetSize, await CommitAsync(socket, "cache-ab3"));
        Assert.Equal(ConsumerError.None, await CommitAsync(socket, "cache-7"));
        Assert.Equal(ConsumerError.None, await CommitAsync(socket, "packing"));

        await member.Lines.WhenAsync("consumer group cache-ab3 cannot commit offsets");
        var use = Assert.Single(QueueLimits.Get(queue, kafka: null), limit => limit.Name is "offsets");
        Assert.Equal("consumer groups that begin with cache-", use.LargestUser);
        Assert.EndsWith("`sampan consumers delete cache- --prefix`", use.Remedy, StringComparison.Ordinal);
        var metrics = await member.Server.ReadMetricsAsync(None);
        Assert.Contains("sampan_queue_limit_used{limit=\"offsets\"} 90001", metrics, StringComparison.Ordinal);

        var query = new ListConsumerGroups(After: "cache-0");
        var page = await queue.Catalog.ReadAsync(query.Read, ReadConsistency.Local, None);
        Assert.Equal(("cache-1", 11), (page[0].Name, page.Length));
    }

    [Fact]
    public async Task New_producers_wait_at_the_limit_until_former_ones_cannot_retry_anymore()
    {
        var options = QueueMembers.OptionsOf(1, _folder)[0] with { KafkaProducersMax = 40 };
        await using var member = await new TestStore(options).StartAsync();
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync("t");
        var (queue, expiry) = (member.Server.Queue, new ProducerExpiry(member.Server.Queue, member.Server.Host));
        await QueueMembers.UntilAsync(() => queue.RegionProducersMax == 10);
        for (var producer = 0; producer < 9; producer++)
        {
            Assert.Equal((KafkaError.None, producer), await socket.ProduceAsync("t", KafkaFrames.BatchOf(producer, 0)));
        }

        await expiry.CheckAsync(queue.Time.GetUtcNow().AddMinutes(5), None);
        Assert.Equal((KafkaError.NotEnoughReplicas, -1), await socket.ProduceAsync("t", KafkaFrames.BatchOf(9, 0)));
        Assert.Equal((KafkaError.None, 0), await socket.ProduceAsync("t", KafkaFrames.BatchOf(0, 0)));
        Assert.Contains(QueueLimits.Get(queue, kafka: null), use => use is ("region_producers", 9, 10, "topic t", _));

        await expiry.CheckAsync(queue.Time.GetUtcNow().AddMinutes(16), None);
        Assert.Equal((KafkaError.None, 9), await socket.ProduceAsync("t", KafkaFrames.BatchOf(9, 0)));
        Assert.Equal((KafkaError.None, 10), await socket.ProduceAsync("t", KafkaFrames.BatchOf(0, 1)));
    }

    [Fact]
    public async Task All_replicas_forget_an_idle_producer()
    {
        await using var cluster = await TestCluster.StartAsync(
            [.. QueueMembers.OptionsOf(3, _folder).Select(options => options with { KafkaProducersMax = 1 })]);
        var (first, running) = (cluster.Stores[0].Server.Queue, cluster.Stores);
        await Task.WhenAll(cluster.Stores.Select(member => member.Server.Queue.EnsureAsync(None)));
        var topic = (await first.CreateTopicAsync("t", 1, [], isDryRun: false, None)).Topic;
        Assert.NotNull(topic);
        var (region, later) = (new GroupId(topic.Regions[0]), first.Time.GetUtcNow().AddHours(1));
        var jobs = running.Select(member => new ProducerExpiry(member.Server.Queue, member.Server.Host)).ToArray();
        var append = QueueCommands.Append(new PartitionBatch(new(topic.Id, 0), KafkaFrames.BatchOf(5, 0)));
        var proposal = Task.CompletedTask;
        await QueueMembers.UntilAsync(() =>
        {
            proposal = proposal.IsCompleted ? first.ProposeAsync(region, append, None).AsTask() : proposal;
            return HaveProducers(1);
        });
        await proposal.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        await UntilAsync(() => HaveProducers(0));

        Task CheckAsync() => Task.WhenAll(jobs.Select(job => job.CheckAsync(later, None)));

        bool HaveProducers(int count) =>
            running.All(member => member.Server.Queue.Machines.Find(region)?.State.Producers.GetUse().Count == count);

        // The region can change its leader.
        async Task UntilAsync(Func<bool> condition)
        {
            var check = Task.CompletedTask;
            await QueueMembers.UntilAsync(() =>
            {
                check = check.IsCompleted ? CheckAsync() : check;
                return condition();
            });
            await Task.WhenAny(check);
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static async Task<ConsumerError> CommitAsync(KafkaSocket socket, string group)
    {
        var response = await socket.CallAsync($"8 2 '{group} i-1 ' l-1 #1 't #1 i0 l1 '");
        _ = (response.ReadInt32(), response.ReadString(), response.ReadInt64());
        return (ConsumerError)response.ReadInt16();
    }
}
