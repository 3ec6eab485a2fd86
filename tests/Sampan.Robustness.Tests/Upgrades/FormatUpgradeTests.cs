using System.Globalization;
using Confluent.Kafka;
using Google.Protobuf;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Robustness.Tests.Transactions;
using Sampan.TestClusters;
using Sampan.TestSupport;
using static Sampan.KeyWrite;

namespace Sampan.Robustness.Tests.Upgrades;

/// <summary>
/// Purpose: a member of the last release asks its peers and the hold before it uses a format, and this release asks
/// neither. Both must still use the same formats.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "upgrades")]
public sealed class FormatUpgradeTests
{
    private const string Topic = "orders";

    // What the first member of version 0.4 writes in a cluster of version 0.3.
    private const string OutdatedHold = "key-expiry,producer-expiry,clock-offsets,rule-inheritance,topic-settings,"
        + "topic-compaction,consumer-protocol,kafka-listeners,transactions,if-present,shared-keys,offset-jumps";

    [ReleaseTheory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task An_old_member_uses_each_format_for_the_first_time_and_opens_it_after_a_rollback(
        bool hasDefaults, bool isHeld)
    {
        var last = Release.Last(hasDefaults);
        using var cluster = last.StartCluster(KafkaFlagsOf);
        await cluster.ReadyAsync(0, 1, 2);
        await Release.Current.DeployAsync(cluster, 0);
        if (isHeld)
        {
            await Release.Current.RunAsync(cluster.Members[0], "upgrade", "hold");
        }

        var old = cluster.Members[1];
        old.MoreFlags = ["--listen-kafka-address", $"{old.KafkaAddress},second=127.0.0.1:{Ports.Take(1)[0]}"];
        await last.DeployAsync(cluster, 1);
        var formats = (await last.RunAsync(old, "upgrade", "status")).Split('\n').Skip(1);
        Assert.Equal(16, formats.Count(line => line.EndsWith(": allowed", StringComparison.Ordinal)));

        await last.RunAsync(old, "kv", "put", "code", "4711", "--ttl", "1h");
        await last.RunAsync(old, "topics", "create", "large", "cleanup.policy=compact", "max.message.bytes=8000000");
        await last.RunAsync(old, "topics", "delete", "large");
        await last.RunAsync(old, "topics", "create", Topic, "--partitions", "1");
        await TransferAsync(old);
        Assert.Equal("paid", Consume(old));
        await last.RunAsync(old, "rule", "set", "zoe", "--keep-together", "1");

        await last.DeployAsync(cluster, 0);
        using var client = ClientOf(cluster.Members[0]);
        await cluster.UntilAsync("the rolled-back member has the transfer", async () =>
            $"{(await client.KeyValues().GetAsync("zoe", ReadConsistency.Local))?.Value}" is "10");
        Assert.Matches("paid", await last.RunAsync(cluster.Members[0], "topics", "read", Topic));
    }

    [ReleaseTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task With_a_hold_that_remains_from_the_last_upgrade_a_recreated_topic_repeats_no_offset(
        bool hasDefaults)
    {
        var last = Release.Last(hasDefaults);
        using var cluster = last.StartCluster(KafkaFlagsOf);
        await cluster.ReadyAsync(0, 1, 2);
        var hold = new PutRequest
        {
            Key = ByteString.CopyFromUtf8("/sampan/upgrade/hold"),
            Value = ByteString.CopyFromUtf8(OutdatedHold),
        };
        await cluster.CallAsync<PutRequest, PutResponse>(0, hold);
        await last.RunAsync(cluster.Members[1], "topics", "create", Topic, "--partitions", "1");
        var offset = await ProduceAsync(cluster.Members[1]);

        await Release.Current.DeployAsync(cluster, 0);
        offset = await RecreateAsync(Release.Current, cluster.Members[0], offset);
        await cluster.UntilAsync("the new member replaces the hold", async () =>
            (await last.RunAsync(cluster.Members[1], "upgrade", "status"))
                .Contains("partition-lives: allowed", StringComparison.Ordinal));
        offset = await RecreateAsync(last, cluster.Members[1], offset);
        offset = await RecreateAsync(Release.Current, cluster.Members[0], offset);
        await last.DeployAsync(cluster, 0);
        Assert.Equal(offset + 1, await ProduceAsync(cluster.Members[0]));
    }

    [ReleaseTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Offsets_that_have_jumped_to_the_time_stay_there(bool hasDefaults)
    {
        const long Year2020Microseconds = 1_577_836_800_000_000;
        var last = Release.Last(hasDefaults);
        using var cluster = last.StartCluster(KafkaFlagsOf, members: 1);
        var member = cluster.Members[0];
        await cluster.ReadyAsync(0);
        await last.RunAsync(member, "topics", "create", Topic, "--partitions", "1");
        await ProduceAsync(member);
        var backup = $"{member.DataPath}.backup";
        await last.RunAsync(member, "backup", "save", backup, "--messages");
        await cluster.StopAsync(0);
        Directory.Delete(member.DataPath, recursive: true);
        await last.RunAsync(
            "backup", "restore", backup, "--name", member.Name, "--data-dir", member.DataPath,
            "--initial-cluster", $"{member.Name}={member.PeerUrl}", "--initial-advertise-peer-urls", member.PeerUrl,
            "--kafka-skip-offsets", "clock");
        last.Start(member);
        await cluster.ReadyAsync(0);
        var jumped = await ProduceAsync(member);
        Assert.InRange(jumped, Year2020Microseconds, long.MaxValue);

        await Release.Current.DeployAsync(cluster, 0);
        Assert.Equal(jumped + 1, await ProduceAsync(member));
        var recreated = await RecreateAsync(Release.Current, member, jumped + 1);
        await last.DeployAsync(cluster, 0);
        Assert.Equal(recreated + 1, await ProduceAsync(member));
    }

    private static string[] KafkaFlagsOf(MemberProcess member) => ["--listen-kafka-address", member.KafkaAddress];

    private static SampanClient ClientOf(MemberProcess member) => new(new SampanClientOptions
    {
        Addresses = [$"{member.Endpoint}"],
        LearnsMembers = false,
        RequestTimeout = TimeSpan.FromMinutes(3),
    });

    // The write spans regions, has conditions and a message, and follows a scan.
    private static async Task TransferAsync(MemberProcess member)
    {
        using var client = ClientOf(member);
        await TwoRegions.SplitAsync(client, "m", members: 3);
        var store = client.KeyValues();
        await store.WriteAsync(Put("ann", "100"), Put("zoe", "0"));
        await store.TransactAsync(async keys =>
            keys.Put("accounts", (await keys.CountAsync("z")).ToString(CultureInfo.InvariantCulture)));
        var transfer = await store.WriteAsync(
            Add("ann", -10).IfAtLeast(10), Add("zoe", 10).IfPresent(), Send(Topic, key: "ann", "paid"));
        Assert.True(transfer.Succeeded);
    }

    // Returns the offset of the first message of the new topic.
    private static async Task<long> RecreateAsync(Release release, MemberProcess member, long lastOffset)
    {
        await release.RunAsync(member, "topics", "delete", Topic);
        await release.RunAsync(member, "topics", "create", Topic, "--partitions", "1");
        var offset = await ProduceAsync(member);
        Assert.InRange(offset, lastOffset + 1, long.MaxValue);
        return offset;
    }

    private static string? Consume(MemberProcess member)
    {
        var settings = new ConsumerConfig
        {
            BootstrapServers = member.KafkaAddress,
            GroupId = "receipts",
            GroupProtocol = GroupProtocol.Consumer,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        };
        using var consumer = new ConsumerBuilder<string, string>(settings).SetLogHandler((_, _) => { }).Build();
        consumer.Subscribe(Topic);
        return consumer.Consume(TimeSpan.FromMinutes(3))?.Message.Value;
    }

    private static async Task<long> ProduceAsync(MemberProcess member)
    {
        var settings = new ProducerConfig { BootstrapServers = member.KafkaAddress, EnableIdempotence = true };
        using var producer = new ProducerBuilder<string, string>(settings).SetLogHandler((_, _) => { }).Build();
        return (await producer.ProduceAsync(Topic, new() { Key = "ann", Value = "order" })).Offset.Value;
    }
}
