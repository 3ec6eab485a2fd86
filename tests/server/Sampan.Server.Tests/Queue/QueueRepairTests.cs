using System.Globalization;
using System.Security.Cryptography;
using Confluent.Kafka;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Options;
using Sampan.Server.Tests.Fixture;
using Sampan.TestClusters;
using static Sampan.Server.Tests.Queue.QueueMembers;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: members get the messages that they lack, also when the leader's log no longer has them.</summary>
[Trait("Level", "Slow")]
public sealed class QueueRepairTests : IDisposable
{
    private const int MessageBytes = 100_000;

    private static readonly TopicPartition _orders = new("orders", 0);

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-repair-").FullName;

    [Fact]
    public async Task A_member_that_was_away_gets_only_what_it_lacks()
    {
        const int Kept = 400;
        await using var cluster = await StartAsync(SmallOptions());
        var (others, away) = (cluster.Stores.Take(2).ToArray(), cluster.Stores[2]);
        using var producer = Producer(AddressOf(others));
        await Task.WhenAll(Enumerable.Range(0, Kept).Select(_ => SendAsync(producer)));
        var region = await CatchUpAsync(away, Kept);
        await away.DisposeAsync();
        var lacking = await CompactAsync(producer, others, region);

        var before = await ReadSentBytesAsync(others);
        await using var back = await new TestStore(away.Options).StartAsync();
        await CatchUpAsync(back, Kept + lacking);

        // The count includes all other traffic, and a second attempt if the leader changes.
        var sent = await ReadSentBytesAsync(others) - before;
        Assert.InRange(sent / MessageBytes, lacking / 2, (2 * lacking) + (Kept / 4));
        await CatchUpAsync(others[0], Kept + lacking);
        Assert.Equal(FilesOf(others[0]), FilesOf(back));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static Task<TestCluster> StartAsync(ServerOptions[] options) =>
        TestCluster.StartAsync([.. options[..3].Select(one => one with { Members = [.. one.Members.Take(3)] })]);

    private static Task<DeliveryResult<Null, string>> SendAsync(IProducer<Null, string> producer) =>
        producer.ProduceAsync(_orders, new() { Value = new string('m', MessageBytes) });

    // Sends messages until no log of these members has the present entries. Returns the number of messages.
    private static async Task<int> CompactAsync(IProducer<Null, string> producer, TestStore[] members, GroupId region)
    {
        await SendAsync(producer);
        var (count, last) = (1, members.Max(member => GroupOf(member).LastIndex));
        for (; members.Any(member => GroupOf(member).FirstIndex <= last); count++)
        {
            await SendAsync(producer);
            Array.ForEach(members, member => member.Server.Queue.Machines.Find(region)?.PrepareCheckpoint()?.Write());
        }

        return count;

        GroupStatus GroupOf(TestStore member) =>
            (member.Server.Host.Groups?.List() ?? []).Single(group => group.Id == region).Status;
    }

    // Waits until a member has so many messages. Returns their region.
    private static async Task<GroupId> CatchUpAsync(TestStore member, int count)
    {
        var catalog = member.Server.Queue.Catalog;
        await UntilAsync(
            () => catalog.View.FindTopic(_orders.Topic) is { } topic && StatusOf(member, topic, 0)?.EndOffset == count);
        return new GroupId(catalog.View.FindTopic(_orders.Topic)?.Regions[0] ?? 0);
    }

    private static async Task<double> ReadSentBytesAsync(TestStore[] members) =>
        (await Task.WhenAll(members.Select(member => member.Http.GetStringAsync("/metrics"))))
            .SelectMany(text => text.Split('\n'))
            .Where(line => line.StartsWith("etcd_network_peer_sent_bytes_total", StringComparison.Ordinal))
            .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    private static string[] FilesOf(TestStore member) =>
    [
        .. Directory.GetFiles(Path.Combine(member.Options.DataPath, "queue"), "*-*-*", SearchOption.AllDirectories)
            .Select(path => $"{Path.GetFileName(path)} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}")
            .Order(StringComparer.Ordinal),
    ];

    private ServerOptions[] SmallOptions() =>
    [
        .. OptionsOf(4, _folder).Select(
            one => one with { QueueFileBytes = 4 << 20, SnapshotEntries = 20, CompactionMarginEntries = 1 }),
    ];
}
