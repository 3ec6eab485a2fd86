using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;
using static Sampan.Queue.Catalog.Tests.TestCatalog;

namespace Sampan.Queue.Catalog.Tests;

public sealed class OffsetTests
{
    private readonly TestCatalog _catalog = new();

    [Fact]
    public void A_commit_that_a_rebalance_has_overtaken_is_refused()
    {
        var (first, _) = _catalog.StartTwo();

        Assert.Equal(ConsumerError.IllegalGeneration, _catalog.Commit(first.Generation - 1));
        Assert.Equal(ConsumerError.UnknownMemberId, _catalog.Commit(generation: -1));
        Assert.Equal(0, _catalog.State.Consumers.OffsetCount);
        Assert.Equal(ConsumerError.None, _catalog.Commit(first.Generation));
        var group = Assert.Single(new ListConsumerGroups(Group).Read(_catalog.State));
        Assert.Equal((2, 42), (group.Members, group.Topics[0].Offsets[0].Offset));
    }

    [Fact]
    public void Refused_offsets_create_no_group()
    {
        Assert.Equal(ConsumerError.UnknownTopicOrPartition, _catalog.Commit(-1, partition: 2));
        Assert.Equal(ConsumerError.UnknownTopicOrPartition, _catalog.Commit(-1, partition: -1));
        Assert.Equal(ConsumerError.OffsetMetadataTooLarge, _catalog.Commit(-1, text: new string('x', 4097)));
        Assert.Equal(ConsumerError.InvalidGroupId, _catalog.Commit(-1, group: ""));
        Assert.Empty(_catalog.State.Consumers.Groups);
    }

    [Fact]
    public void At_the_limit_existing_offsets_still_change()
    {
        _catalog.Apply(new AddPartitions("orders", CatalogState.PartitionsMax, [7]));
        CommittedOffset[] all =
            [.. Enumerable.Range(0, CatalogState.PartitionsMax).Select(p => new CommittedOffset(p, 1, ""))];
        for (var i = 0; i < ConsumerLimits.OffsetsMax / all.Length; i++)
        {
            _catalog.Apply(new CommitOffsets($"g{i}", -1, [new("orders", all)]));
        }

        Assert.Equal(ConsumerError.InvalidCommitOffsetSize, _catalog.Commit(-1));
        Assert.Equal(ConsumerError.None, _catalog.Commit(-1, group: "g0"));
        _catalog.Apply(new DeleteConsumerGroup("g1"));
        Assert.Equal(ConsumerError.None, _catalog.Commit(-1));
    }

    [Fact]
    public void A_topic_with_the_name_of_a_deleted_one_has_no_offsets()
    {
        _catalog.Commit(-1, text: "note");

        _catalog.Apply(new DeleteTopic("orders"));
        _catalog.Apply(new CreateTopic("orders", 1, [], [7]));

        var table = _catalog.State.Consumers;
        Assert.Empty(table.Groups[Group].Offsets);
        Assert.Equal((0, 0), (table.OffsetCount, table.MetadataLength));
    }

    [Fact]
    public void Offsets_are_deleted_only_for_topics_that_no_member_reads()
    {
        var (first, _) = _catalog.StartTwo();
        _catalog.Apply(new CreateTopic("old", 1, [], [7]));
        CommittedOffset[] offsets = [new(0, 5, "")];
        _catalog.Apply(new CommitOffsets(Group, first.Generation, [new("orders", offsets), new("old", offsets)]));

        var deletion = _catalog.Apply(new DeleteOffsets(Group, [new("orders", [0]), new("old", [0, 1])]));

        Assert.Equal(
            [ConsumerError.GroupSubscribedToTopic, ConsumerError.None, ConsumerError.UnknownTopicOrPartition],
            deletion.Partitions);
        Assert.Equal("orders", Assert.Single(_catalog.State.Consumers.Groups[Group].Offsets).Key);
    }

    [Fact]
    public void A_group_without_members_expires_seven_days_after_its_last_commit()
    {
        var expire = new DeleteConsumerGroup(Group, IfExpired: true);
        _catalog.Commit(-1);
        _catalog.Advance(1000);
        _catalog.Commit(-1);

        _catalog.Advance((7 * 24 * 3600 * 1000) - 1);
        Assert.Equal(ConsumerError.NonEmptyGroup, _catalog.Apply(expire).Error);
        _catalog.Advance(1);
        Assert.Equal(ConsumerError.None, _catalog.Apply(expire).Error);
        Assert.Equal(ConsumerError.GroupIdNotFound, _catalog.Apply(expire).Error);
    }

    [Theory]
    [InlineData("order-packing", "order-packing")]
    [InlineData("console-consumer-41877", "console-consumer-")]
    [InlineData("cache.xk2p-7", "cache.")]
    [InlineData("workerab12", "worker")]
    [InlineData("fa3c9d2e-77b1-4c0a-9e55-0d6f2b8a1c34", "")]
    public void Generated_names_form_a_family(string name, string family) =>
        Assert.Equal(family, ConsumerUse.FamilyOf(name));

    [Fact]
    public void A_consumer_cannot_create_a_group_in_a_full_catalog()
    {
        var request = new JoinRequest(Group, "consumer", NewConsumer(), GetsIdFirst: false) { IsCatalogFull = true };
        _catalog.Coordinator.Join(1, request, _catalog.Now);

        Assert.Equal(ConsumerError.GroupMaxSizeReached, Assert.Single(_catalog.Coordinator.Output.Answers).Error);
    }

    [Fact]
    public void A_truncated_subscription_has_no_topics()
    {
        var whole = Subscription("orders");

        Assert.Equal("orders", Assert.Single(new ConsumerProtocol("range", whole).FindTopics() ?? []));
        Assert.All(
            Enumerable.Range(0, whole.Length),
            length => Assert.Null(new ConsumerProtocol("range", whole[..length]).FindTopics()));
    }
}
