using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine;
using Sampan.Server.Tests.Fixture;
using Sampan.TestClusters;
using Topic = Sampan.Queue.Catalog.Topic;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: deleted messages return their space, and a full disk stops nothing but producers.</summary>
[Trait("Level", "Slow")]
public sealed class QueueDiskTests : IDisposable
{
    private const string Orders = "orders";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-queue-").FullName;

    [Fact]
    public async Task Messages_and_their_files_are_deleted_by_size_by_age_and_by_command()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = QueueMembers.AddressOf(member) }).Build();
        using var socket = new KafkaSocket(member);
        var topic = await CreateAsync(member);
        await AddFileAsync();
        await AddFileAsync();
        await AddFileAsync();

        await SetAsync("retention.bytes", "6000000");
        await UntilFilesAreAsync(5, 10);
        await admin.DeleteRecordsAsync([new(Orders, 0, 11)]);
        await UntilFilesAreAsync(10);
        Assert.Equal(11, QueueMembers.StatusOf(member, topic, 0)?.StartOffset);
        await SetAsync("retention.ms", "1");
        await UntilFilesAreAsync();

        await SetAsync("retention.ms", "-1");
        await AddFileAsync();
        await UntilFilesAreAsync(15);
        await admin.DeleteTopicsAsync([Orders]);
        await UntilFilesAreAsync();

        // The file is closed early, so that the test need not send 64 MiB.
        async Task AddFileAsync()
        {
            for (var i = 0; i < 5; i++)
            {
                Assert.Equal(KafkaError.None, (await socket.ProduceAsync(Orders, KafkaFrames.Batch(1_000_000))).Error);
            }

            await TrimAsync(member, topic, 0, offset: 0, closesFile: true);
        }

        Task SetAsync(string name, string value) => admin.AlterConfigsAsync(
            new() { [new() { Type = ResourceType.Topic, Name = Orders }] = [new() { Name = name, Value = value }] });

        Task UntilFilesAreAsync(params int[] offsets) => QueueMembers.UntilAsync(
            () => FilesOf(member, topic).SetEquals(offsets.Select(offset => $"{topic.Id}-0-{offset}")));
    }

    [Fact]
    public async Task A_full_disk_stops_only_producers_also_after_a_restart_and_loses_nothing()
    {
        var (options, files) = (QueueMembers.OptionsOf(1, _folder)[0], new FailingFiles());
        await using (var first = await new TestStore(options, files).StartAsync())
        {
            using var waiting = new KafkaSocket(first);
            await CreateAsync(first);
            Assert.Equal((KafkaError.None, 0), await waiting.ProduceAsync(Orders));
            files.FullPath = Path.Combine(options.DataPath, "queue");
            await waiting.SendAsync(KafkaFrames.Request($"0 3 null h-1 i0 #1 '{Orders} #1 i0 *"));
            await AssertOnlyProducersFailAsync(first);
        }

        await using var again = await new TestStore(options, files).StartAsync();
        await AssertOnlyProducersFailAsync(again);
        files.FullPath = null;
        var topic = Assert.Single(again.Server.Queue.Catalog.View.Topics);
        await QueueMembers.UntilAsync(() => QueueMembers.StatusOf(again, topic, 0)?.EndOffset == 2);
        using var socket = new KafkaSocket(again);
        Assert.Equal((KafkaError.None, 2), await socket.ProduceAsync(Orders));

        static async Task AssertOnlyProducersFailAsync(TestStore member)
        {
            await QueueMembers.UntilAsync(() => member.Server.Queue.Disk.Objection() is not null);
            await member.PutAsync("etcd", "works");
            await member.Server.Queue.EnsureAsync(CancellationToken.None);
            using var socket = new KafkaSocket(member);
            Assert.Equal(KafkaError.KafkaStorageError, (await socket.ProduceAsync(Orders)).Error);

            var fetched = await socket.CallAsync($"1 4 i-1 i0 i1 i9999 b0 #1 '{Orders} #1 i0 l0 i9999");
            _ = (fetched.ReadInt64(), fetched.ReadString(), fetched.ReadInt64());
            Assert.Equal(((short)0, 1L), (fetched.ReadInt16(), fetched.ReadInt64()));
            await QueueMembers.UntilAsync(
                () => member.Lines.All.Any(line => line.Contains("until it can write", StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task A_checkpoint_that_fails_does_not_keep_other_regions_from_deleting_their_files()
    {
        var files = new FailingFiles();
        await using var member = new TestStore(QueueMembers.OptionsOf(1, _folder)[0], files);
        var (queue, free) = (member.Server.Queue, 0.5);
        queue.Regions.Space = new(_ => free);
        await member.StartAsync();
        var topic = await CreateAsync(member, partitions: 4);
        foreach (var (number, region) in topic.Regions.Index())
        {
            var append = QueueCommands.Append(new PartitionBatch(new(topic.Id, number), KafkaFrames.Batch()));
            await queue.ProposeAsync(new GroupId(region), append, CancellationToken.None);
        }

        files.FullPath = Path.Combine(member.Options.DataPath, "queue", "q1", "state");
        await Task.WhenAll(topic.Regions.Select((_, number) => TrimAsync(member, topic, number, offset: -1)));
        free = 0.01;
        await QueueMembers.UntilAsync(() => FilesOf(member, topic).Count == 1);
        files.FullPath = null;
        await QueueMembers.UntilAsync(() => FilesOf(member, topic).Count == 0);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static async Task<Topic> CreateAsync(TestStore member, int partitions = 1)
    {
        await member.PutAsync("has", "a leader");
        var queue = member.Server.Queue;
        await queue.EnsureAsync(CancellationToken.None);
        var created = await queue.CreateTopicAsync(Orders, partitions, [], isDryRun: false, CancellationToken.None);
        Assert.NotNull(created.Topic);
        return created.Topic;
    }

    private static async Task TrimAsync(
        TestStore member, Topic topic, int partition, long offset, bool closesFile = false)
    {
        var trim = QueueCommands.Trim(new PartitionTrim(new(topic.Id, partition), offset, closesFile));
        await member.Server.Queue.ProposeAsync(new GroupId(topic.Regions[partition]), trim, CancellationToken.None);
    }

    private static HashSet<string?> FilesOf(TestStore member, Topic topic) => Directory
        .GetFiles(Path.Combine(member.Options.DataPath, "queue"), $"{topic.Id}-*", SearchOption.AllDirectories)
        .Select(Path.GetFileName).ToHashSet(StringComparer.Ordinal);
}
