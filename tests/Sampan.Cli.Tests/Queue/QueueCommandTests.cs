using System.Text.RegularExpressions;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests.Queue;

/// <summary>Purpose: administrators see and change topics, consumer groups and queue regions.</summary>
[Trait("Level", "Slow")]
public sealed partial class QueueCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-queue-").FullName;
    private readonly string _kafka = $"127.0.0.1:{Ports.Take(1)[0]}";
    private string _endpoint = string.Empty;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Topics_are_created_changed_and_deleted()
    {
        await using var store = await RunningStore.StartAsync(_folder, ("listen-kafka-address", _kafka));
        _endpoint = store.Endpoint;
        Assert.Equal("There are no topics.", await RunAsync("topics"));
        Assert.Equal("There are no consumer groups.", await RunAsync("consumers"));
        Assert.Contains("no setting color", await FailAsync("topics create orders color=red"));
        Assert.Contains("never used", await RunAsync("region list"));

        Assert.Equal(
            "Created the topic orders with 2 partitions and retention.ms=1000.",
            await RunAsync("topics create orders retention.ms=1s --partitions 2"));
        Assert.Contains("already exists", await FailAsync("topics create orders"));
        Assert.Contains("retention.ms", await FailAsync("topics set orders retention.ms=soon --partitions 9"));
        Assert.Contains("can only rise", await FailAsync("topics set orders --partitions 1"));
        Assert.Contains("orders 2 0 0 B retention.ms=1000", await RunAsync("topics list"));
        Assert.Equal(
            "The topic orders has 5 partitions and the default settings.",
            await RunAsync("topics set orders retention.ms= --partitions 5"));
        Assert.Equal("Deleted the topic orders.", await RunAsync("topics delete orders"));
        Assert.Contains("There is no topic orders.", await FailAsync("topics delete orders"));

        // The queue has created no region of keys. The first key does.
        var regions = await RunAsync("region list");
        Assert.Contains("q4 (messages) 0 B single single", regions);
        Assert.DoesNotContain("(first)", regions);
        Assert.Contains("q1 change its members to single", await RunAsync("region history q1"));
        Assert.Contains("belongs to the message queue", await FailAsync("region split q1"));
        Assert.Contains("There is no region q5.", await FailAsync("region lead q5 --to single"));
        Assert.Contains("region q1 has 1 copies", await FailAsync("member drain single"));
        Assert.Contains("--force removes the member now", await FailAsync("member remove single"));
        await RunAsync("kv put a b");
        Assert.Equal("b", await RunAsync("kv get a"));
    }

    [Fact]
    public async Task Partitions_are_not_added_while_a_handler_has_messages_to_handle()
    {
        await using var store = await RunningStore.StartAsync(_folder, ("listen-kafka-address", _kafka));
        _endpoint = store.Endpoint;
        var client = new ProducerConfig { BootstrapServers = _kafka };
        using var producer = new ProducerBuilder<string, string>(client).Build();
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        await RunAsync("topics create orders --partitions 1");
        await producer.ProduceAsync("orders", new() { Key = "ann", Value = "1" });

        // Neither a group of plain Kafka consumers nor the handler of another topic is an obstacle.
        await RunAsync("consumers reset plain orders --to earliest");
        await RunAsync("consumers reset my.shop orders --to earliest");
        await RunAsync("topics create mails.my.shop.retry --partitions 1");
        await RunAsync("topics create orders.retired.retry --partitions 1");
        await GrowAsync(2);
        await RunAsync("topics set orders --partitions 3");

        await RunAsync("topics create orders.my.shop.retry --partitions 1");
        var refusal = await Assert.ThrowsAsync<CreatePartitionsException>(() => GrowAsync(4));
        foreach (var error in (string[])[refusal.Message, await FailAsync("topics set orders --partitions 4")])
        {
            Assert.Contains("`sampan consumers lag my.shop`", error);
        }

        Assert.Contains("has 3 partitions", await RunAsync("topics set orders --partitions 3 retention.ms=1d"));
        await RunAsync("topics set orders --partitions 4 --force");

        await RunAsync("consumers reset my.shop orders --to latest");
        await GrowAsync(5);
        Assert.Contains("has 6 partitions", await RunAsync("topics set orders --partitions 6"));

        Task GrowAsync(int count) => admin.CreatePartitionsAsync([new() { Topic = "orders", IncreaseTo = count }]);
    }

    [Fact]
    public async Task Lag_is_shown_and_offsets_are_reset()
    {
        await using var store = await RunningStore.StartAsync(_folder, ("listen-kafka-address", _kafka));
        _endpoint = store.Endpoint;
        await RunAsync("topics create orders --partitions 2");
        var client = new ProducerConfig { BootstrapServers = _kafka };
        using var producer = new ProducerBuilder<Null, string>(client).Build();
        var now = TimeProvider.System.GetUtcNow();
        foreach (var (partition, value) in ((int, string)[])[(0, "a"), (0, "b"), (0, "c"), (1, "d")])
        {
            var time = new Timestamp(now.AddDays(value is "a" or "c" ? -3 : -1));
            await producer.ProduceAsync(
                new TopicPartition("orders", partition), new() { Value = value, Timestamp = time });
        }

        Assert.Contains("orders 2 4 ", await RunAsync("topics"));
        Assert.Contains("or an offset from 0 to 1", await FailAsync("consumers reset packing orders --to 2"));
        Assert.Contains("must be 0 to 1", await FailAsync("consumers reset packing orders --to 0 --partition 2"));
        Assert.Contains("There is no consumer group packing.", await FailAsync("consumers lag packing"));
        Assert.Equal(
            "Created the consumer group packing. Its lag in partition 0 of orders is 1.",
            await RunAsync("consumers reset packing orders --to 2 --partition 0"));
        Assert.Contains("packing 0 orders 2", await RunAsync("consumers"));
        Assert.Matches(
            "orders 0 0 2 3 1 3 ?d.* none orders 1 0 none 1 1 .* none", await RunAsync("consumers lag packing"));
        Assert.Matches("value: b .* value: d Found 2 of 4 messages.", await RunAsync("topics read orders --since 2d"));
        Assert.Contains("--since is 'soon'", await FailAsync("topics read orders --since soon"));

        var config = new ConsumerConfig { BootstrapServers = _kafka, GroupId = "packing", EnableAutoCommit = false };
        using (var consumer = new ConsumerBuilder<Null, string>(config).Build())
        {
            consumer.Subscribe("orders");
            Assert.Equal("c", consumer.Consume().Message.Value);
            Assert.Matches("rdkafka-.* at 127.0.0.1", await RunAsync("consumers lag packing"));
            Assert.Contains("the group has members", await FailAsync("consumers reset packing orders --to latest"));
            Assert.Contains("the group has members", await FailAsync("consumers delete packing"));
            await RunAsync("consumers reset pack-1 orders --to latest");
            Assert.Equal(
                "Deleted 1 consumer group. Kept 1 with members.", await RunAsync("consumers delete pack --prefix"));
            consumer.Close();
        }

        (string, int)[] positions = [("2d", 3), ($"{now.AddDays(-2):O}", 3), ("2020-01-31", 4), ("1h", 0)];
        foreach (var (to, lag) in positions.Append(("Earliest", 4)))
        {
            Assert.EndsWith($"orders is {lag}.", await RunAsync($"consumers reset shipping orders --to {to}"));
        }

        Assert.Contains("an age such as 2h", await FailAsync("consumers reset shipping orders --to 09:00:00"));
        Assert.Contains("is in the future", await FailAsync("consumers reset shipping orders --to 2972-01-31"));
        Assert.Equal(
            "Reset shipping, which skips 4 and repeats 0 messages. Its lag in orders is 0.",
            await RunAsync("consumers reset shipping orders --to latest"));
        Assert.Equal("Deleted the consumer group shipping.", await RunAsync("consumers delete shipping"));
        Assert.Contains("There is no consumer group shipping.", await FailAsync("consumers delete shipping"));

        // A delayed message still counts when it has moved from its partition to a hidden one.
        Headers headers = [new Header("topic", [.. "orders"u8]), new Header("delay", [.. "30d"u8])];
        await producer.ProduceAsync("sampan.delayed", new() { Value = "later", Headers = headers });
        await Poll.UntilContainsAsync("0 of 0", () => RunAsync("topics read sampan.delayed"));

        Assert.Contains("sampan.delayed 3 1 ", await RunAsync("topics"));
    }

    [Fact]
    public async Task Skipping_a_message_succeeds_only_if_a_handler_confirms_it()
    {
        await using var store = await RunningStore.StartAsync(_folder, ("listen-kafka-address", _kafka));
        _endpoint = store.Endpoint;
        Assert.Contains("has no .NET handler for orders", await FailAsync("consumers skip packing orders a/1"));
        await RunAsync("topics create orders.packing.retry");
        Assert.Contains("ID", await FailAsync("consumers skip packing orders "));

        using var handler = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = { _endpoint },
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        await using var requests = new KeyRangeCache(handler, EtcdRange.Prefix("/sampan/skips/packing/orders/"));
        await requests.ReadNextAsync(default);
        var skipping = RunAsync("consumers skip packing orders a/1");
        var request = Assert.Single((await requests.ReadNextAsync(default)).Keys.All.Values);
        Assert.Equal("a/1", request.Text);
        await handler.WriteAsync(
            new EtcdTransaction().Put(request.Key, string.Empty, request.ModRevision, request.Lease), default);
        Assert.StartsWith("The message is a dead letter.", await skipping);
        Assert.Contains("No handler has confirmed", await FailAsync("consumers skip packing orders b --timeout 50ms"));
    }

    [Fact]
    public async Task Dead_letters_raise_an_alarm_until_they_are_retried_or_deleted()
    {
        await using var store = await RunningStore.StartAsync(_folder, ("listen-kafka-address", _kafka));
        _endpoint = store.Endpoint;
        Assert.Equal("There are no dead letters.", await RunAsync("dead"));
        var config = new ProducerConfig { BootstrapServers = _kafka, CompressionType = CompressionType.Lz4 };
        using var producer = new ProducerBuilder<Null, string>(config).Build();
        foreach (var value in (string[])["2 [apples]\u001b[2J\nforged", new('a', 600_000), new('b', 600_000)])
        {
            await SendAsync(value);
        }

        await UntilAlarmAsync(isActive: true);
        Assert.Contains("orders packing 3", await RunAsync("dead"));
        var listed = await RunAsync("dead orders packing");
        Assert.Contains("key: (none) value: 2 [apples] [2J forged header sampan-error: no boxes", listed);
        Assert.InRange(listed.Length, 4000, 5000);
        Assert.Contains("Name the consumer group", await FailAsync("dead orders"));
        Assert.Contains("There is no topic orders.packing.retry.", await FailAsync("dead orders packing retry"));

        await RunAsync("topics create orders.packing.retry --partitions 1");
        Assert.Equal("Sent 3 dead letters to orders.packing.retry.", await RunAsync("dead orders packing retry"));
        Assert.Equal("Sent 0 dead letters to orders.packing.retry.", await RunAsync("dead orders packing retry"));
        Assert.EndsWith("Showed 3 of 3 messages.", await RunAsync("topics read orders.packing.retry"));
        Assert.Matches(
            @"^partition 0, offset 1, .* value: a+\.\.\. .* Showed 1 of 2 messages. --limit shows more.$",
            await RunAsync("topics read orders.packing.retry --partition 0 --offset 1 --limit 1"));
        Assert.Contains("must be 0 to 0", await FailAsync("topics read orders.packing.retry --partition 1"));
        await UntilAlarmAsync(isActive: false);

        await SendAsync("3 pears");
        Assert.Equal("Deleted 1 dead letter.", await RunAsync("dead orders packing delete"));
        Assert.Equal("There are no dead letters.", await RunAsync("dead"));

        Task SendAsync(string value) => producer.ProduceAsync(
            new TopicPartition("orders.packing.dead", 1),
            new() { Value = value, Headers = [new Header("sampan-error", "no boxes"u8.ToArray())] });
    }

    [Fact]
    public async Task One_dead_letter_is_found_and_removed_and_the_others_keep_their_order()
    {
        await using var store = await RunningStore.StartAsync(_folder, ("listen-kafka-address", _kafka));
        _endpoint = store.Endpoint;
        await RunAsync("topics create orders.packing.dead --partitions 1");
        await RunAsync("topics create orders.packing.retry --partitions 1");
        var config = new ProducerConfig { BootstrapServers = _kafka, EnableIdempotence = true };
        using var producer = new ProducerBuilder<string, string>(config).Build();
        await Task.WhenAll("abcdef".Select(id => producer.ProduceAsync(
            "orders.packing.dead",
            new() { Key = $"k{id % 2}", Value = new(id, 400_000), Headers = [new Header("sampan-id", [(byte)id])] })));

        Assert.Equal("bdf", await IdsOfAsync("topics read orders.packing.dead --key k0"));
        Assert.Equal("e", await IdsOfAsync("topics read orders.packing.dead --id e"));
        Assert.StartsWith("Sent 1 dead letter ", await RunAsync("dead orders packing retry --id e"));
        Assert.Contains("no dead letter with this ID", await FailAsync("dead orders packing retry --id e"));
        Assert.Contains("--id is empty", await FailAsync("dead orders packing delete --id "));
        Assert.Equal("Deleted 1 dead letter.", await RunAsync("dead orders packing delete --id c"));
        await RunAsync("dead orders packing delete --id a");
        Assert.Equal("bdf", await IdsOfAsync("dead orders packing"));

        var twin = await producer.ProduceAsync(
            "orders.packing.dead",
            new() { Key = "k", Value = "twin", Headers = [new Header("sampan-id", [(byte)'b'])] });
        Assert.Contains($", 0/{twin.Offset.Value}", await FailAsync("dead orders packing delete --id b"));
        Assert.Contains("no longer at that", await FailAsync("dead orders packing delete --id b --position 0/0"));
        await RunAsync($"dead orders packing delete --id b --position 0/{twin.Offset.Value}");
        Assert.Equal("bdf", await IdsOfAsync("dead orders packing"));

        // The target must not take the earlier letters for duplicates.
        await RunAsync("dead orders packing retry");
        Assert.Equal("ebdf", await IdsOfAsync("topics read orders.packing.retry"));

        async Task<string> IdsOfAsync(string line) =>
            string.Concat((await RunAsync(line)).Split(" id: ").Skip(1).Select(rest => rest[0]));
    }

    [Fact]
    public async Task A_large_dead_letter_is_shown_and_retried()
    {
        await using var store = await RunningStore.StartAsync(_folder, ("listen-kafka-address", _kafka));
        _endpoint = store.Endpoint;
        await RunAsync("topics create scans max.message.bytes=3MiB");
        await RunAsync("topics create scans.ocr.retry --partitions 1");
        using var producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = _kafka, MessageMaxBytes = 3 << 20, EnableIdempotence = true })
            .Build();
        await producer.ProduceAsync("scans.ocr.dead", new() { Key = "k", Value = new('a', 2_500_000) });
        await producer.ProduceAsync("scans.ocr.dead", new() { Key = "k", Value = "small" });
        await producer.ProduceAsync("scans.ocr.dead", new() { Key = "k", Headers = [new Header("sampan-id", [55])] });
        await RunAsync("dead scans ocr delete --id 7");

        Assert.Contains("max.message.bytes of scans.ocr.retry is 1048588", await FailAsync("dead scans ocr retry"));
        await RunAsync("topics set scans.ocr.retry max.message.bytes=3MiB");
        Assert.Equal("Sent 2 dead letters to scans.ocr.retry.", await RunAsync("dead scans ocr retry"));
        Assert.Matches(@"value: a+\.\.\. .* value: small Showed 2 of 2", await RunAsync("topics read scans.ocr.retry"));
    }

    [Fact]
    public async Task Wrong_records_and_dead_letters_harm_neither_the_alarm_nor_the_commands()
    {
        await using var store = await new TestStore(
            TestStore.OptionsOf(1, _folder, ("listen-kafka-address", _kafka))[0]).StartAsync();
        _endpoint = store.Options.ClientUrls[0];
        await WrongRecords.WriteAsync(
            batch => store.CallAsync<TxnRequest, TxnResponse>(batch),
            "/sampan",
            "messages/* {}", "topics/* {}", "consumers/* {}", "alarms/messages.*/a.b.dead 1",
            "alarms/messages.a.b/*.dead 1");
        using var producer = new ProducerBuilder<byte[], byte[]>(new ProducerConfig { BootstrapServers = _kafka })
            .Build();
        var letters = await Task.WhenAll(WrongRecords.Of("* {}").Select(wrong => producer.ProduceAsync(
            "orders.packing.dead",
            new() { Key = wrong.Key, Value = wrong.Value, Headers = [new Header("sampan-error", wrong.Key)] })));

        await UntilAlarmAsync(isActive: true);
        foreach (var command in (string[])["topics", "consumers", "dead orders packing --limit 1000"])
        {
            var output = await RunAsync(command);
            WrongRecords.AssertPlain(output);
            Assert.DoesNotContain(WrongRecords.EndOfLongText, output);
        }

        await RunAsync("topics create orders.packing.retry");
        Assert.StartsWith($"Sent {letters.Length} dead letters", await RunAsync("dead orders packing retry"));
        await UntilAlarmAsync(isActive: false);
    }

    [Fact]
    public async Task First_topic_needs_a_member_with_an_address()
    {
        await using var store = await RunningStore.StartAsync(_folder);
        _endpoint = store.Endpoint;
        Assert.Contains("has no listen-kafka-address", await FailAsync("topics create orders"));
        Assert.Contains("Name a setting", await FailAsync("topics set orders"));
        Assert.Contains("'soon' is not a setting", await FailAsync("topics set orders soon"));
    }

    // Tables become their words.
    [GeneratedRegex(@"[\s\u2500-\u257f|]+", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Borders { get; }

    private async Task<string> RunAsync(string line)
    {
        var run = await CommandRun.OfAsync([.. line.Split(' '), "--endpoints", _endpoint]);
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        return Borders.Replace(run.Output, " ").Trim();
    }

    private async Task UntilAlarmAsync(bool isActive)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3), TimeProvider.System);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200), TimeProvider.System);
        while ((await CommandRun.OfAsync(["alarms", "--endpoints", _endpoint])).Output
            .Contains("messages.orders.packing", StringComparison.Ordinal) != isActive)
        {
            await timer.WaitForNextTickAsync(limit.Token);
        }
    }

    private async Task<string> FailAsync(string line)
    {
        var run = await CommandRun.OfAsync([.. line.Split(' '), "--endpoints", _endpoint]);
        Assert.Equal(1, run.Code);
        return run.Error;
    }
}
