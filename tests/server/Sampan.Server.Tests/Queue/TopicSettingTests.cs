using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine.Records;
using Sampan.Server.Tests.Health;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: a member enforces a setting of a topic, refuses it, or reports that it is not met.</summary>
[Trait("Level", "Slow")]
public sealed class TopicSettingTests : IDisposable
{
    private const long Day = 86_400_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-settings-").FullName;

    [Fact]
    public async Task A_mirrored_topic_gets_its_settings_or_does_not_exist()
    {
        const string Create = "19 0 #1 'big i1 h1 #0 #1 'max.message.bytes '";
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var socket = new KafkaSocket(member);
        var catalog = member.Server.Queue.Catalog;
        await socket.CreateTopicAsync("t");

        Assert.Equal(KafkaError.InvalidConfig, await CreateAsync(socket, $"{Create}-1 i0"));
        await socket.CallAsync("3 1 #2 'big 'other");
        Assert.Equal(["other", "t"], catalog.View.Topics.Select(topic => topic.Name));
        Assert.Null(await ChangeAsync(socket, "#3 'retention.ms b0 '5 'local.retention.ms b1 null 'later b1 null"));
        Assert.Equal(5, catalog.View.FindTopic("t")?.RetentionMs);

        Assert.Equal(KafkaError.None, await CreateAsync(socket, $"{Create}10485760 i0"));
        var acls = await socket.CallAsync("29 1 b1 null b1 null null b1 b1");
        Assert.Equal((0, KafkaError.SecurityDisabled), (acls.ReadInt32(), (KafkaError)acls.ReadInt16()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Copies_that_the_cluster_cannot_give_are_refused_or_reported(bool isRequired)
    {
        var options = QueueMembers.OptionsOf(1, _folder)[0] with { KafkaRequiresReplicas = isRequired };
        await using var member = await new TestStore(options).StartAsync();
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync("t");

        Assert.Equal(
            isRequired ? KafkaError.InvalidReplicationFactor : KafkaError.None,
            await CreateAsync(socket, "19 0 #1 'three i1 h3 #0 #0 i0"));
        Assert.Equal(isRequired, await ChangeAsync(socket, "#1 'min.insync.replicas b0 '2") is not null);
        Assert.Equal(isRequired ? 0 : 2, CountLines(member, "With kafka-require-replicas"));
        Assert.Matches("is 3, .* 1 of 1", await ChangeAsync(socket, "#1 'min.insync.replicas b0 '3"));

        // The cluster had more members when it stored the value. The application sends it again at each start.
        await member.Server.Queue.Catalog.ProposeAsync(
            new ChangeSettings("t", [new("min.insync.replicas", SettingOperation.Set, "3")]), term: null, default);
        Assert.Null(await ChangeAsync(socket, "#1 'min.insync.replicas b0 '3"));
        Assert.Equal(
            KafkaError.TopicAlreadyExists,
            await CreateAsync(socket, "19 0 #1 't i1 h3 #0 #1 'min.insync.replicas '3 i0"));
        Assert.Equal((KafkaError.None, 0), await socket.ProduceAsync("t"));
        if (isRequired)
        {
            await HealthCalls.UntilAsync(member, "/problems", "topic_replicas");
        }
    }

    [Fact]
    public async Task Timestamps_are_limited_only_by_the_settings_of_their_topic()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync("t");
        var now = member.Server.Queue.Time.GetUtcNow().ToUnixTimeMilliseconds();

        Assert.Equal([-4, -2, 0, 2, 4], await FindAcceptedDaysAsync());
        Assert.Null(await ChangeAsync(socket, $"#1 'message.timestamp.difference.max.ms b0 '{3 * Day}"));
        Assert.Equal([-2, 0, 2], await FindAcceptedDaysAsync());
        Assert.Null(await ChangeAsync(socket, $"#1 'message.timestamp.after.max.ms b0 '{Day}"));
        Assert.Equal([-2, 0], await FindAcceptedDaysAsync());
        Assert.Null(await ChangeAsync(socket, $"#1 'message.timestamp.before.max.ms b0 '{Day}"));
        Assert.Equal([0], await FindAcceptedDaysAsync());
        Assert.Equal(2, CountLines(member, "more than an hour in the future"));

        async Task<List<int>> FindAcceptedDaysAsync()
        {
            var accepted = new List<int>();
            for (var days = -4; days <= 4; days += 2)
            {
                var first = new BatchMessage(0, now, null, null, 0, default);
                var batch = BatchWriter.Write([first, first with { Timestamp = now + (days * Day) }], now);
                var (error, _) = await socket.ProduceAsync("t", batch);
                Assert.True(error is KafkaError.None or KafkaError.InvalidTimestamp, $"{error}");
                accepted.AddRange(error == KafkaError.None ? [days] : []);
            }

            return accepted;
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static int CountLines(TestStore member, string text) =>
        member.Lines.All.Count(line => line.Contains(text, StringComparison.Ordinal));

    private static async Task<KafkaError> CreateAsync(KafkaSocket socket, string request)
    {
        var response = await socket.CallAsync(request);
        _ = (response.ReadInt32(), response.ReadString());
        return (KafkaError)response.ReadInt16();
    }

    // Returns the reason of a refusal.
    private static async Task<string?> ChangeAsync(KafkaSocket socket, string changes)
    {
        var response = await socket.CallAsync($"44 0 #1 b2 't {changes} b0");
        _ = (response.ReadInt32(), response.ReadInt32(), response.ReadInt16());
        return response.ReadNullableString();
    }
}
