using System.Text;
using System.Text.RegularExpressions;
using Confluent.Kafka;
using Sampan.Health;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;
using static Sampan.Server.Tests.Queue.QueueMembers;
using CommandRun = Sampan.Cli.Tests.CommandRun;

namespace Sampan.Server.Tests.Queue;

/// <summary>
/// Purpose: the queue follows the members of a cluster. After a rescue, a recovery or a restore, it works again, and
/// with <c>kafka-skip-offsets</c> set to <c>clock</c>, it gives no offset and no ID a second meaning.
/// </summary>
[Trait("Level", "Nightly"), Trait("Part", "queue")]
public sealed partial class QueueLossTests : IAsyncLifetime
{
    private const long ClockMin = 1_000_000_000_000_000;

    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(2);
    private static readonly TopicPartition _orders = new("orders", 0);

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-loss-").FullName;
    private readonly SortedDictionary<int, TestStore> _running = [];
    private ServerOptions[] _options = [];

    private string Address => AddressOf(_running.Values);

    private PlacementState State => _running[0].Server.Queue.Regions.Replicas.State;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAsync([.. _running.Keys]);
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_rescue_keeps_the_offsets_of_the_last_replica_and_skips_the_lost_ones()
    {
        await StartClusterAsync(5);
        await RunAsync("rule set --voters 3");
        await RunAsync("region pause");
        await RunAsync("topics create orders --partitions 1");
        await RunAsync("topics create sampan.delayed --partitions 1");
        await RunAsync("topics create due --partitions 1");
        await PlaceAsync("orders", 2, 3, 4);
        await PlaceAsync("sampan.delayed", 2, 3, 4);
        await PlaceAsync("due", 0, 1, 2);
        await LeadAsync("orders", 3);
        await LeadAsync("sampan.delayed", 3);
        using var producer = Producer();
        await SendAsync(producer, _orders, "a", "b");
        await DelayAsync(producer, "waiting", "1h");
        await CatchUpAsync(2, "orders", "sampan.delayed");

        // The last replica misses two messages, which a consumer has handled, and a delivery.
        await StopAsync(2);
        await SendAsync(producer, _orders, "lost", "lost");
        Commit(new TopicPartitionOffset(_orders, 4));
        await DelayAsync(producer, "first", "0s");
        Assert.Equal([(0, "first")], Read(new("due", 0), Offset.Beginning, 1));
        await StopAsync(3, 4);
        await StartAsync(2);
        await RemoveAsync(3, 4);

        await UntilAsync(() => State.Stores.Values.Count(store => !store.IsRemoved) == 3);
        var loss = $"Region {RegionOf("orders")} has replicas only on store2";
        Assert.Contains(loss, await RunAsync("region rescue --dry-run"));

        // These files stand for a transfer that the lost members have not completed.
        var partial = Directory.CreateDirectory(Path.Combine(_options[0].DataPath, "queue", RegionOf("orders")));
        await File.WriteAllTextAsync(Path.Combine(partial.FullName, "99-0-0"), "messages");
        var rescue = await RunAsync("region rescue");
        Assert.Contains(loss, rescue);
        Assert.NotEmpty(Directory.GetFiles($"{partial.Parent}", "keep", SearchOption.AllDirectories));
        Assert.Contains($"Region {RegionOf("orders")}: continue it on store2 alone, because", rescue);
        Assert.EndsWith("All regions are available again.", rescue);
        Assert.Contains("orders 1 2 ", await RunAsync("topics"));
        Assert.Matches("packing .* 0$", await RunAsync("consumers"));
        Assert.Equal([(0, "a"), (1, "b")], ReadToEnd(_orders, Offset.Beginning));

        // The producer from before continues, although the region lacks its last sequence numbers.
        await SendAsync(producer, _orders, "c");
        var next = Assert.Single(ReadToEnd(_orders, 4)).Offset;
        Assert.InRange(next, ClockMin, 1L << 53);
        Assert.Equal([(0, "a"), (1, "b"), (next, "c")], ReadToEnd(_orders, Offset.Beginning));
        Assert.Matches("packing .* 1$", await RunAsync("consumers"));
        Assert.Equal([(next, "c")], ReadToEnd(_orders, Offset.Stored));

        await DelayAsync(producer, "second", "0s");
        Assert.Equal(["first", "second"], Read(new("due", 0), Offset.Beginning, 2).Select(one => one.Value));
        await UntilAsync(() => State.Regions.Values.All(region => region.Report?.Voters.Length == 3)
            && State.Warnings.Length == 0);
        await StopAsync(2);
        Assert.Equal([(0, "a"), (1, "b"), (next, "c")], ReadToEnd(_orders, Offset.Beginning));
        var delayed = await _running[0].Server.Queue.ReadLatestAsync(GroupOf("sampan.delayed"), default);
        Assert.Equal(1, delayed.GetPartitions().Where(one => one.Partition.Number >> 20 is > 0 and < 10)
            .Sum(one => one.CountFrom(0)));
    }

    [Fact]
    public async Task A_recovery_skips_offsets_also_in_regions_without_a_replica()
    {
        var gone = new TopicPartition("gone", 0);
        await StartClusterAsync(4);
        await RunAsync("region pause");
        await RunAsync("topics create orders --partitions 1");
        await RunAsync("topics create gone --partitions 1");
        await PlaceAsync("orders", 0, 1, 2);
        await PlaceAsync("gone", 0, 1, 2);
        await PlaceAsync("gone", 1, 2, 3);
        using var producer = Producer();
        await SendAsync(producer, _orders, "a", "b");
        await SendAsync(producer, gone, "lost");
        Commit(new TopicPartitionOffset(gone, 1));
        await CatchUpAsync(0, "orders");
        await StopAsync(0);
        await SendAsync(producer, _orders, "lost");
        await StopAsync(1, 2, 3);

        var done = await CommandRun.OfAsync("recover", _options[0].DataPath, "--give-up-others");
        Assert.Contains("no survivor has a replica", done.Output, StringComparison.Ordinal);
        await StartAsync(0);

        // The keys are named too, unless the survivor is one of their three voters.
        await Poll.UntilContainsAsync("the partitions gone-0.", () => RunAsync("region rescue --dry-run"));
        await RunAsync("region rescue");

        await SendAsync(producer, _orders, "c");
        await SendAsync(producer, gone, "new");
        var next = Assert.Single(ReadToEnd(_orders, 3)).Offset;
        Assert.InRange(next, ClockMin, 1L << 53);
        Assert.Equal([(0, "a"), (1, "b"), (next, "c")], ReadToEnd(_orders, Offset.Beginning));
        var (offset, value) = Assert.Single(ReadToEnd(gone, Offset.Stored));
        Assert.Equal(("new", true), (value, offset > ClockMin));
        Assert.Matches("gone 1 1 .* orders 1 3 ", await RunAsync("topics"));
        Assert.Contains("its messages are lost", await RunAsync($"region history {RegionOf("gone")}"));
        await Poll.UntilContainsAsync("the messages in the partitions gone-0.", () => RunAsync("alarms"));

        // A restart skips nothing more.
        await UntilAsync(() => State.Warnings.Length == 0);
        await StopAsync(0);
        await StartAsync(0);
        await SendAsync(producer, _orders, "d");
        Assert.Equal([(next, "c"), (next + 1, "d")], ReadToEnd(_orders, 2));
    }

    [Fact]
    public async Task A_member_with_a_damaged_catalog_keeps_its_keys_if_the_queue_is_discarded()
    {
        var backup = Path.Combine(_folder, "cluster.backup");
        await StartClusterAsync(1);
        await RunAsync("kv put ann 70");
        using (var earlier = Producer())
        {
            await SendAsync(earlier, _orders, "lost");
        }

        await RunAsync($"backup save {backup} --messages");
        await StopAsync(0);

        // After a restore, the log cannot replace the snapshot.
        await RestoreAsync(backup, WithClock(OptionsOf(2, Path.Combine(_folder, "new"))));
        var path = _options[0].DataPath;
        await StartAsync(0, 1);
        Assert.Single(ReadToEnd(_orders, Offset.Beginning));
        await RunAsync("kv put bob 30");
        await StopAsync(0, 1);
        Assert.DoesNotContain("discarded", (await CommandRun.OfAsync("recover", path, "--discard-queue")).Output);

        Damage(path, CatalogAccess.Id);
        var refused = await CommandRun.OfAsync("recover", path, "--give-up-others");
        Assert.Equal((1, true), (refused.Code, refused.Output.Contains("--discard-queue", StringComparison.Ordinal)));
        var done = await CommandRun.OfAsync("recover", path, "--give-up-others", "--discard-queue");
        Assert.Matches("(?s)Lost: all topics.*Done:", done.Output);
        await StartAsync(0);

        using var producer = Producer();
        await SendAsync(producer, _orders, "new");
        Assert.InRange(Assert.Single(ReadToEnd(_orders, Offset.Beginning)).Offset, ClockMin, 1L << 53);
        Assert.Equal("ann 70 bob 30", await RunAsync("kv scan"));

        Damage(_options[1].DataPath, RegionNumber.Placement);
        var other = await CommandRun.OfAsync("recover", _options[1].DataPath, "--discard-queue");
        Assert.Equal((1, true), (other.Code, other.Output.Contains("restore a backup", StringComparison.Ordinal)));

        static void Damage(string path, GroupId group) => Array.ForEach(
            Directory.GetFiles($"{path}/snapshots/{group.Value}", "state.json", SearchOption.AllDirectories),
            file => File.WriteAllText(file, "damaged"));
    }

    [Fact]
    public async Task After_a_restore_the_queue_is_empty_and_reuses_no_ID()
    {
        var backup = Path.Combine(_folder, "backup.db");
        await StartClusterAsync(1);
        using var earlier = Producer();
        await SendAsync(earlier, _orders, "old");
        Commit(new TopicPartitionOffset(_orders, 1));
        var before = await ReadIdsAsync();
        var saved = await CommandRun.OfAsync("snapshot", "save", backup, "--endpoints", _options[0].ClientUrls[0]);
        Assert.Contains("does not contain the message queue", saved.Error, StringComparison.Ordinal);
        await StopAsync(0);

        var options = _options[0] with { DataPath = Path.Combine(_folder, "new") };
        var restored = await CommandRun.OfAsync(
            "snapshot", "restore", backup, "--name", options.Name, "--data-dir", options.DataPath, "--initial-cluster",
            $"{options.Self}", "--initial-advertise-peer-urls", ClusterMember.Text(options.Self.PeerUrl));
        Assert.Contains("The key-value store and the message queue begin empty", restored.Output);
        _options = [InitialMember.Fit(options, "sampan-cluster", new OsFileSystem())];
        await StartAsync(0);

        Assert.Equal("There are no topics.", await RunAsync("topics"));
        Assert.Equal("There are no consumer groups.", await RunAsync("consumers"));
        using var producer = Producer();
        await SendAsync(producer, _orders, "new");
        Assert.Equal("new", Assert.Single(ReadToEnd(_orders, 1)).Value);
        var after = await ReadIdsAsync();
        Assert.Equal((true, true), (after.Topic > before.Topic, after.Producer > before.Producer));

        async Task<(long Topic, long Producer)> ReadIdsAsync() => await _running[0].Server.Queue.Catalog.ReadAsync(
            state => (state.LastTopicId, state.LastProducerId), ReadConsistency.Linearizable, default);
    }

    [Fact]
    public async Task Clients_continue_with_higher_numbers_however_often_a_backup_is_restored()
    {
        var backup = Path.Combine(_folder, "cluster.backup");
        await StartClusterAsync(1);
        var first = _options[0];
        using var producer = Producer();
        using var client = new SampanClient(
            new SampanClientOptions { Addresses = [first.ClientUrls[0]], RequestTimeout = _limit });
        await SendAsync(producer, _orders, "lost");
        await client.KeyValues().PutAsync("z", "saved");
        await RunAsync("region pause");
        await _running[0].PutAsync(FeatureTable.HoldKey, "key-expiry");
        await RunAsync($"backup save {backup} --messages=false");

        // The client learns of a region that the backup lacks.
        await UntilAsync(() => State.Regions.GetValueOrDefault(RegionNumber.First)?.Report is not null);
        await RunAsync("region split 1 --at m");
        var (offset, revision, token) = (0L, 0L, await client.KeyValues().PutAsync("z", "lost"));
        foreach (var name in (string[])["second", "third"])
        {
            await StopAsync(0);
            await RestoreAsync(backup, first with { DataPath = Path.Combine(_folder, name) });
            await StartAsync(0);

            var before = (Revision: revision, Token: token);
            Assert.Equal("saved", $"{(await client.KeyValues().GetAsync("z"))?.Value}");
            (revision, token) = (await _running[0].PutAsync("a", name), await client.KeyValues().PutAsync("z", name));
            Assert.Equal((true, true), (revision > before.Revision, token > before.Token));
            Assert.Empty(ReadToEnd(_orders, offset + 1));
            await SendAsync(producer, _orders, name);
            offset = Assert.Single(ReadToEnd(_orders, offset + 1)).Offset;
            Assert.StartsWith("New formats are not held back.", await RunAsync("upgrade status"));

            // A rescue raises the revisions to the versions, and the next restore continues at the time.
            await UntilAsync(() => State.Regions.GetValueOrDefault(RegionNumber.First)?.Report is not null);
            var now = (ulong)_running[0].Server.Host.Time.GetUtcNow().ToUnixTimeMilliseconds() * 1000;
            Assert.InRange(State.Regions[RegionNumber.First].Report?.Version ?? 0, (ulong)ClockMin, now);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_position_in_a_topic_that_was_deleted_in_use_skips_no_new_message(bool isDelayed)
    {
        var due = new TopicPartition("due", 0);
        await StartClusterAsync(1);
        await RunAsync("topics create due --partitions 1");
        using var producer = Producer();
        using var consumer = Consumer();
        using var limit = new CancellationTokenSource(_limit, new BootTimeProvider());
        await SendAsync(producer, due, "old");
        Commit(new TopicPartitionOffset(due, 0));
        consumer.Subscribe(due.Topic);
        var position = consumer.Consume(limit.Token).Offset + 1;

        await RunAsync("topics delete due");
        await RunAsync("topics create due --partitions 1");
        foreach (var value in (string[])["first", "second"])
        {
            await (isDelayed ? DelayAsync(producer, value, "0s") : SendAsync(producer, due, value));
        }

        var stored = Read(due, Offset.Beginning, 2);
        Assert.Equal(stored, ReadToEnd(due, position));
    }

    private static async Task SendAsync(IProducer<Null, string> producer, TopicPartition to, params string[] values)
    {
        foreach (var value in values)
        {
            await producer.ProduceAsync(to, new Message<Null, string> { Value = value });
        }
    }

    private static Task<DeliveryResult<Null, string>> DelayAsync(
        IProducer<Null, string> producer, string value, string delay)
    {
        var headers = new Headers { { "topic", [.. "due"u8] }, { "delay", Encoding.ASCII.GetBytes(delay) } };
        return producer.ProduceAsync("sampan.delayed", new Message<Null, string> { Value = value, Headers = headers });
    }

    [GeneratedRegex(@"[\s│╭╮╰╯├┤┬┴┼─]+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Separators();

    private static ServerOptions[] WithClock(ServerOptions[] members) =>
        Array.ConvertAll(members, member => member with { KafkaSkippedOffsets = null });

    private Task<TestStore[]> StartClusterAsync(int members)
    {
        _options = WithClock(OptionsOf(members, _folder));
        return StartAsync([.. Enumerable.Range(0, members)]);
    }

    private Task<TestStore[]> StartAsync(params int[] members) =>
        Task.WhenAll(members.Select(member => (_running[member] = new TestStore(_options[member])).StartAsync()));

    private Task StopAsync(params int[] members) => Task.WhenAll(members.Select(
        member => _running.Remove(member, out var store) ? store.DisposeAsync().AsTask() : Task.CompletedTask));

    private async Task RestoreAsync(string backup, params ServerOptions[] members)
    {
        foreach (var member in members)
        {
            var run = await CommandRun.OfAsync(
                "backup", "restore", backup, "--name", member.Name, "--data-dir", member.DataPath,
                "--initial-cluster", string.Join(',', members.Select(one => one.Self)),
                "--initial-advertise-peer-urls", ClusterMember.Text(member.Self.PeerUrl),
                "--initial-cluster-token=sampan-cluster", "--kafka-skip-offsets=clock");
            Assert.True(run.Code == 0, run.Error);
        }

        _options = Array.ConvertAll(members, one => InitialMember.Fit(one, "sampan-cluster", new OsFileSystem()));
    }

    private async Task RemoveAsync(params int[] members)
    {
        foreach (var member in members)
        {
            await RunAsync($"member remove store{member}");
        }
    }

    private GroupId GroupOf(string topic) =>
        new(_running.Values.First().Server.Queue.Catalog.View.FindTopic(topic)?.Regions[0] ?? 0);

    private string RegionOf(string topic) => RegionNumber.NameOf(RegionNumber.Of(GroupOf(topic)));

    // Moves the region of a topic to these members.
    private async Task PlaceAsync(string topic, params int[] members)
    {
        var region = RegionNumber.Of(GroupOf(topic));
        var wanted = members.Select(member => _options[member].Self.Id).ToArray();
        await UntilAsync(() => State.Regions.GetValueOrDefault(region) is { Goal: null, Report.Voters.Length: 3 });
        var present = State.Regions[region].Report?.Voters ?? [];
        foreach (var (from, to) in present.Except(wanted).Zip(wanted.Except(present)))
        {
            await RunAsync($"region move {RegionOf(topic)} --from {State.NameOf(from)} --to {State.NameOf(to)}");
        }

        await UntilAsync(() => State.Regions[region].Report?.Voters.SequenceEqual(wanted.Order()) == true);
    }

    private async Task LeadAsync(string topic, int member)
    {
        if (!_running[member].Server.Queue.Leads(GroupOf(topic)))
        {
            await RunAsync($"region lead {RegionOf(topic)} --to store{member}");
        }
    }

    private async Task CatchUpAsync(int member, params string[] topics)
    {
        foreach (var topic in topics)
        {
            await _running[member].Server.Queue.ReadLatestAsync(GroupOf(topic), default);
        }

        await _running[member].Server.Queue.Catalog.ReadViewAsync(default);
    }

    private IProducer<Null, string> Producer() => new ProducerBuilder<Null, string>(new ProducerConfig
    {
        BootstrapServers = Address,
        EnableIdempotence = true,
        ReconnectBackoffMaxMs = 500,
        MessageTimeoutMs = (int)_limit.TotalMilliseconds,
    }).SetLogHandler((_, _) => { }).Build();

    // An offset that is out of range is an error.
    private IConsumer<Null, string> Consumer() => new ConsumerBuilder<Null, string>(new ConsumerConfig
    {
        BootstrapServers = Address,
        GroupId = "packing",
        EnableAutoCommit = false,
        EnablePartitionEof = true,
        AutoOffsetReset = AutoOffsetReset.Error,
        CheckCrcs = true,
        FetchWaitMaxMs = 50,
    }).SetLogHandler((_, _) => { }).Build();

    private void Commit(TopicPartitionOffset offset)
    {
        using var consumer = Consumer();
        consumer.Commit([offset]);
    }

    private (long Offset, string Value)[] ReadToEnd(TopicPartition partition, Offset from) =>
        [.. Consume(partition, from).TakeWhile(one => !one.IsPartitionEOF).Select(PairOf)];

    private (long Offset, string Value)[] Read(TopicPartition partition, Offset from, int count) =>
        [.. Consume(partition, from).Where(one => !one.IsPartitionEOF).Take(count).Select(PairOf)];

    private static (long, string) PairOf(ConsumeResult<Null, string> read) => (read.Offset.Value, read.Message.Value);

    private IEnumerable<ConsumeResult<Null, string>> Consume(TopicPartition partition, Offset from)
    {
        using var consumer = Consumer();
        using var limit = new CancellationTokenSource(_limit, new BootTimeProvider());
        consumer.Assign(new TopicPartitionOffset(partition, from));
        while (true)
        {
            yield return consumer.Consume(limit.Token);
        }
    }

    // Returns the output without the lines of tables.
    private async Task<string> RunAsync(string command)
    {
        using var limit = new CancellationTokenSource(_limit, new BootTimeProvider());
        var run = await CommandRun.OfAsync(
            [.. command.Split(' '), "--endpoints", _options[0].ClientUrls[0]], limit.Token);
        Assert.True(run.Code == 0, $"{command}: {run.Output}{run.Error}");
        return Separators().Replace(run.Output, " ").Trim();
    }
}
