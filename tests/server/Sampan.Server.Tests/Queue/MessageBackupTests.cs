using Confluent.Kafka;
using Sampan.Cli.Tests;
using Sampan.Io;
using Sampan.Model;
using Sampan.Queue.Backups;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Machine;
using Sampan.Regions.Backups;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: a backup has the messages that it promises, or says which it lacks.</summary>
[Trait("Level", "Slow")]
public sealed class MessageBackupTests : IDisposable
{
    private const string Dead = "orders.packing.dead", DeadAlarm = "/sampan/alarms/messages.orders.packing/";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-queue-").FullName;

    private string FilePath => Path.Combine(_folder, "cluster.backup");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(false, "--messages=false")]
    [InlineData(true, "--messages")]
    [InlineData(true)]
    public async Task Saved_messages_keep_their_offsets_and_no_offset_is_used_again(bool hasAll, params string[] flags)
    {
        await using (var first = await StartAsync())
        {
            using var producer = QueueMembers.Producer(QueueMembers.AddressOf(first));
            await Task.WhenAll(SendAsync(producer, "orders", "a"), SendAsync(producer, Dead, "b"));
            var headers = new Headers { { "topic", "orders"u8.ToArray() }, { "delay", "100h"u8.ToArray() } };
            await producer.ProduceAsync("sampan.delayed", new() { Value = "c", Headers = headers });
            await CommitAsync(first, offset: 1);
            await first.PutAsync(DeadAlarm + Dead, "There are dead letters.");
            Assert.Contains("Saved", (await SaveAsync(first, flags)).Output);
        }

        var status = await CommandRun.OfAsync("backup", "status", FilePath);
        Assert.Matches($@"messages +. {(hasAll ? 3 : 2)} ", status.Output);
        await using var restored = await RestoreAsync(FilePath);
        using var next = QueueMembers.Producer(QueueMembers.AddressOf(restored));
        var offset = await SendAsync(next, "orders", "new");
        Assert.Equal(1, offset);
        Assert.Equal(hasAll ? $"0:a {offset}:new" : $"{offset}:new", Read(restored, "orders", hasAll ? 2 : 1));
        Assert.Equal("0:b", Read(restored, Dead, 1));
        Assert.Equal(hasAll ? 1 : null, (await FindGroupAsync(restored)).Offset);
        Assert.Null(await restored.GetAsync($"{DeadAlarm}lost"));
    }

    /// <summary>Two delayed messages were due at the backup, and the first one was in its topic already.</summary>
    [Fact]
    public async Task A_stored_backup_is_restored_with_a_new_retention_and_its_delayed_messages_arrive_once()
    {
        await using var member = await RestoreAsync(
            Path.Combine(RepositoryRoot.Path, "tests", "compatibility", "backup-2", "cluster.backup"));
        Assert.Equal("0:sent 1:delivered 2:due 3:waiting", Read(member, "orders", 4));
        Assert.Equal("1:new", Read(member, "prices", 1));
        var (queue, group) = (member.Server.Queue, await FindGroupAsync(member));
        Assert.Equal(1, group.Offset);
        Assert.InRange((queue.Time.GetUtcNow() - group.UsedAt)?.TotalHours ?? 9, -1, 1);
    }

    [Fact]
    public async Task A_change_while_the_keys_are_frozen_is_noticed_and_a_later_deletion_does_no_harm()
    {
        await using var member = await StartAsync();
        var queue = member.Server.Queue;
        using var producer = QueueMembers.Producer(QueueMembers.AddressOf(member));
        await SendAsync(producer, "orders", "a");
        await CommitAsync(member, offset: 0);
        foreach (var change in (Func<Task>[])[() => SendAsync(producer, "orders", "b"), () => CommitAsync(member, 1)])
        {
            var outdated = new MessageBackup(queue, member.Server.Host, member.Server.Member.Backups, true, default);
            Assert.False(await outdated.TryFreezeAsync(async () =>
            {
                await change();
                return true;
            }));
            await outdated.EndAsync();
        }

        var backup = new MessageBackup(queue, member.Server.Host, member.Server.Member.Backups, true, default);
        var kinds = new List<ArchiveRecordKind>();
        Assert.True(await backup.TryFreezeAsync(() => Task.FromResult(true)));
        var topic = Assert.Single(queue.Catalog.View.Topics);
        var machine = await queue.ReadLatestAsync(new GroupId(topic.Regions[0]), default);
        await queue.ProposeAsync(machine.Group, QueueCommands.Drop(topic.Id), default);
        await QueueMembers.UntilAsync(() => machine.PrepareCheckpoint()?.Write() == true);
        await backup.SendAsync(part =>
        {
            kinds.Add(part.Kind);
            return Task.CompletedTask;
        });
        Assert.Equal(
            [
                ArchiveRecordKind.Messages, ArchiveRecordKind.Partition, ArchiveRecordKind.Offsets,
                ArchiveRecordKind.Omissions,
            ],
            kinds);
        Assert.False(queue.Holds.KeepsFiles);
    }

    [Fact]
    public async Task Damaged_dead_letters_are_reported_and_fail_only_a_backup_of_all_messages()
    {
        await using var member = await StartAsync();
        using var producer = QueueMembers.Producer(QueueMembers.AddressOf(member));
        await SendAsync(producer, Dead, "a");
        QueueMembers.DamageOnlyFile(member);
        Assert.Contains($"messages of {Dead} cannot be saved", (await SaveAsync(member)).Error);
        Assert.False(File.Exists(FilePath));
        var partial = await SaveAsync(member, "--messages=false", "--alarm-after=9h");
        Assert.Contains($"lacks messages of {Dead}: no member", partial.Error);
        Assert.Contains(Dead, await member.GetAsync("/sampan/alarms/cluster.backup/failed"));
        Assert.Contains($"lacks messages of {Dead}", (await CommandRun.OfAsync("backup", "status", FilePath)).Output);
    }

    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "queue")]
    public async Task Large_and_compacted_messages_of_three_members_are_restored_on_one()
    {
        var options = QueueMembers.OptionsOf(3, _folder);
        await using (TestStore first = new(options[0]), second = new(options[1]), third = new(options[2]))
        {
            await Task.WhenAll(first.StartAsync(), second.StartAsync(), third.StartAsync());
            var created = await CommandRun.OfAsync(
                "topics", "create", "files", "--partitions=5", "max.message.bytes=9000000", "cleanup.policy=compact",
                "max.compaction.lag.ms=1", "--endpoints", options[0].ClientUrls[0]);
            Assert.Empty(created.Error);

            // The partitions 0 and 4 have different regions now, and the same one after the restore.
            await SendLargeAsync(first, (0, 'a'), (4, 'b'), (1, 'c'), (1, 'd'));
            var topic = Assert.Single((await first.Server.Queue.Catalog.ReadViewAsync(default)).Topics);
            await QueueMembers.UntilAsync(() => QueueMembers.StatusOf(first, topic, 1)?.Gaps is [(0, _)]);
            Assert.Empty((await SaveAsync(second, "--messages")).Error);
        }

        await using var restored = await RestoreAsync(FilePath);
        Assert.Equal(
            [$"0:{Large('a')}", $"0:{Large('b')}", $"1:{Large('d')}"],
            ((int[])[0, 4, 1]).Select(partition => Read(restored, "files", 1, partition)),
            StringComparer.Ordinal);
        Assert.Equal(2, restored.Server.Queue.Machines.Machines[0].State.Uploads.LastId);

        static string Large(char letter) => new(letter, 5_000_000);

        static async Task SendLargeAsync(TestStore member, params (int Partition, char Letter)[] messages)
        {
            var config = new ProducerConfig
            {
                BootstrapServers = QueueMembers.AddressOf(member),
                EnableIdempotence = true,
                MessageMaxBytes = 9_000_000,
            };
            using var producer = new ProducerBuilder<string, string>(config).SetLogHandler((_, _) => { }).Build();
            await Task.WhenAll(messages.Select(one => producer.ProduceAsync(
                new TopicPartition("files", one.Partition), new() { Key = "k", Value = Large(one.Letter) })));
        }
    }

    private static async Task<long> SendAsync(IProducer<Null, string> producer, string topic, string value) =>
        (await producer.ProduceAsync(new TopicPartition(topic, 0), new() { Value = value })).Offset;

    private static async Task CommitAsync(TestStore member, long offset) => await member.Server.Queue.Catalog
        .ProposeAsync(new CommitOffsets("packing", -1, [new("orders", [new(0, offset, "")])]), term: null, default);

    private static async Task<(long? Offset, DateTimeOffset? UsedAt)> FindGroupAsync(TestStore member)
    {
        var group = await member.Server.Queue.Catalog.ReadAsync(
            state => state.Consumers.Find("packing"), MultiRaft.Abstractions.ReadConsistency.Linearizable, default);
        return (group?.FindOffset("orders", 0)?.Offset, group?.UsedAt);
    }

    private static string Read(TestStore member, string topic, int count, int partition = 0)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = QueueMembers.AddressOf(member),
            GroupId = "test",
            EnableAutoCommit = false,
            CheckCrcs = true,
        };
        using var consumer = new ConsumerBuilder<Ignore, string>(config).SetLogHandler((_, _) => { }).Build();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3), TimeProvider.System);
        consumer.Assign(new TopicPartitionOffset(topic, partition, Offset.Beginning));
        var read = Enumerable.Range(0, count).Select(_ => consumer.Consume(limit.Token));
        return string.Join(' ', read.Select(one => $"{one.Offset.Value}:{one.Message.Value}"));
    }

    private Task<TestStore> StartAsync() => new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();

    private Task<CommandRun> SaveAsync(TestStore member, params string[] more) =>
        CommandRun.OfAsync(["backup", "save", FilePath, "--endpoints", member.Options.ClientUrls[0], .. more]);

    private async Task<TestStore> RestoreAsync(string path)
    {
        var options = QueueMembers.OptionsOf(1, Path.Combine(_folder, "new"))[0];
        var run = await CommandRun.OfAsync(
            "backup", "restore", path, "--name", options.Name, "--data-dir", options.DataPath, "--initial-cluster",
            $"{options.Self}", "--initial-advertise-peer-urls", ClusterMember.Text(options.Self.PeerUrl));
        Assert.Empty(run.Error);
        return await new TestStore(InitialMember.Fit(options, "sampan-cluster", new OsFileSystem())).StartAsync();
    }
}
