using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Consumers;
using Sampan.Queue.Kafka;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: a user cannot see or change the consumer group of another, even with a member's ID.</summary>
[Trait("Level", "Slow")]
public sealed class ConsumerRightsTests : IDisposable
{
    private const string Group = "packing";
    private const short GroupRefused = (short)KafkaError.GroupAuthorizationFailed;
    private const short TopicRefused = (short)KafkaError.TopicAuthorizationFailed;

    private static readonly KafkaRights _owner =
        new((key, _) => key is "/sampan/consumers/packing" or "/sampan/messages/orders");

    private static readonly KafkaRights _other =
        new((key, _) => key is "/sampan/consumers/billing" or "/sampan/messages/orders");

    private static readonly KafkaRights _viewer = new((_, writes) => !writes);
    private static readonly KafkaRights _withoutTopic = new((key, _) => key is "/sampan/consumers/packing");

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-consumers-").FullName;
    private KafkaApi[] _apis = [];

    [Fact]
    public async Task Each_request_needs_the_right_for_the_group_and_offsets_also_that_for_the_topic()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        var queue = member.Server.Queue;
        await queue.EnsureAsync(CancellationToken.None);
        await queue.Catalog.ProposeAsync(new CreateTopic("orders", 1, [], [7]), null, CancellationToken.None);
        var tries = 0;
        while (await queue.Consumers.FindAsync(CancellationToken.None) is null)
        {
            Assert.InRange(++tries, 0, 100);
        }

        _apis = ConsumerApis.Create(queue.Consumers, TimeSpan.Zero);
        var joined = await JoinAsync(_owner);
        Assert.Equal((0, 1, "range"), (joined.ReadInt16(), joined.ReadInt32(), joined.ReadString()));
        var id = joined.ReadString();
        Assert.Equal(0, (await CallAsync(_owner, 14, 0, Group, 1, id, 0)).ReadInt16());
        Assert.Equal(0, await CommitAsync(_owner, id, 5));

        foreach (var rights in new[] { _other, _viewer })
        {
            Assert.Equal(GroupRefused, (await JoinAsync(rights)).ReadInt16());
            Assert.Equal(GroupRefused, (await CallAsync(rights, 12, 0, Group, 1, id)).ReadInt16());
            Assert.Equal(GroupRefused, (await CallAsync(rights, 13, 0, Group, id)).ReadInt16());
            Assert.Equal(GroupRefused, (await CallAsync(rights, 14, 0, Group, 1, id, 0)).ReadInt16());
            Assert.Equal(GroupRefused, await CommitAsync(rights, id, 9));
            Assert.Equal(GroupRefused, LastError(await CallAsync(rights, 42, 0, 1, Group)));
            Assert.Equal(GroupRefused, (await CallAsync(rights, 47, 0, Group, 1, "orders", 1, 0)).ReadInt16());
        }

        foreach (var (rights, error) in new[] { (_other, GroupRefused), (_viewer, (short)0) })
        {
            Assert.Equal(error, (await CallAsync(rights, 10, 0, Group)).ReadInt16());
            var described = await CallAsync(rights, 15, 0, 1, Group);
            Assert.Equal((1, error), (described.ReadInt32(), described.ReadInt16()));
            Assert.Equal(error == 0, described.Rest.Span.IndexOf(System.Text.Encoding.UTF8.GetBytes(id)) >= 0);
            var listed = await CallAsync(rights, 16, 0);
            Assert.Equal((0, error == 0 ? 1 : 0), (listed.ReadInt16(), listed.ReadInt32()));
            Assert.Equal((error == 0 ? 5 : -1, error), await FetchAsync(rights));
        }

        Assert.Equal(TopicRefused, await CommitAsync(_withoutTopic, id, 9));
        Assert.Equal(TopicRefused, LastError(await CallAsync(_withoutTopic, 47, 0, Group, 1, "orders", 1, 0)));
        Assert.Equal((-1, TopicRefused), await FetchAsync(_withoutTopic));
        Assert.Equal(0, (await CallAsync(_withoutTopic, 9, 2, Group, -1)).ReadInt32());
        Assert.Equal((5, 0), await FetchAsync(_owner));
        Assert.Equal(0, (await CallAsync(_owner, 12, 0, Group, 1, id)).ReadInt16());
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static short LastError(KafkaReader response) =>
        new KafkaReader(response.Rest[^2..], isFlexible: false).ReadInt16();

    // The metadata has six bytes: version 0, and no topics.
    private Task<KafkaReader> JoinAsync(KafkaRights rights) =>
        CallAsync(rights, 11, 0, Group, 600_000, "", "consumer", 1, "range", 6, "", 0);

    private async Task<short> CommitAsync(KafkaRights rights, string id, long offset) =>
        LastError(await CallAsync(rights, 8, 5, Group, 1, id, 1, "orders", 1, 0, offset, ""));

    private async Task<(long Offset, int Error)> FetchAsync(KafkaRights rights)
    {
        var response = await CallAsync(rights, 9, 1, Group, 1, "orders", 1, 0);
        _ = (response.ReadInt32(), response.ReadString(), response.ReadInt32(), response.ReadInt32());
        return (response.ReadInt64(), LastError(response));
    }

    // An array is its length, followed by its elements.
    private async Task<KafkaReader> CallAsync(KafkaRights rights, short key, short version, params IComparable[] fields)
    {
        var (request, response) = (new KafkaWriter(isFlexible: false), new KafkaWriter(isFlexible: false));
        foreach (var field in fields)
        {
            switch (field)
            {
                case int number:
                    request.WriteInt32(number);
                    break;
                case long number:
                    request.WriteInt64(number);
                    break;
                default:
                    request.WriteString((string)field);
                    break;
            }
        }

        var call = new KafkaCall(version, ReaderOf(request), response) { Rights = rights };
        await _apis.Single(api => api.Key == key).AnswerAsync(call, CancellationToken.None);
        return ReaderOf(response);

        static KafkaReader ReaderOf(KafkaWriter writer) =>
            new(writer.GetParts().SelectMany(part => part.ToArray()).ToArray(), isFlexible: false);
    }
}
