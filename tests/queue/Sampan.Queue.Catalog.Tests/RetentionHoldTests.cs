using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Tests;

/// <summary>The default retention keeps what handlers need, and topics without readers.</summary>
public sealed class RetentionHoldTests
{
    private const long Nothing = long.MaxValue;

    private readonly TestCatalog _catalog = new();

    // A group is written as NAME, or as NAME=OFFSET with its offset in the first partition of orders.
    [Theory]
    [InlineData("", "", 0, null)]
    [InlineData("", "audit=3", Nothing, null)]
    [InlineData("orders.packing.retry", "packing=5 audit=3", 5, "packing")]
    [InlineData("orders.packing.retry", "packing audit=3", 0, "packing")]
    [InlineData("orders.packing.retry orders.billing.retry", "packing=5 billing=7", 5, "packing")]
    [InlineData("orders.packing.retry orders.billing.retry", "packing=9 billing=7", 7, "billing")]
    [InlineData("orders.eu.packing.retry", "eu.packing=5", 5, "eu.packing")]
    [InlineData("orders.eu orders.eu.packing.retry", "packing audit=3", Nothing, null)]
    [InlineData("orders.payment.retry", "audit=3", Nothing, null)]
    [InlineData("paid paid.packing.retry orders.billing.retry", "packing=5 billing=7", 7, "billing")]
    [InlineData("paid paid.packing.retry", "packing=5", 0, null)]
    public void Only_recorded_handlers_or_the_lack_of_readers_hold_messages(
        string topics, string groups, long offset, string? handler)
    {
        Arrange(topics, groups);

        Assert.Equal(new RetentionHold(offset, handler), HoldOf("orders"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("packing=5")]
    public void A_stated_retention_holds_nothing_even_if_it_equals_the_default(string groups)
    {
        Arrange("orders.packing.retry", groups);
        _catalog.Apply(new ChangeSettings("orders", [new("retention.ms", SettingOperation.Set, "604800000")]));

        Assert.Equal(RetentionHold.None, HoldOf("orders"));
    }

    [Fact]
    public void A_consumer_that_never_commits_is_a_reader()
    {
        _catalog.StartTwo();

        Assert.Equal(RetentionHold.None, HoldOf("orders"));
    }

    [Fact]
    public void Retries_wait_for_their_handler_even_after_their_topic_was_deleted()
    {
        Arrange("orders.packing.retry", "packing=5");
        _catalog.Apply(new DeleteTopic("orders"));

        Assert.Equal(new RetentionHold(0, "packing"), HoldOf("orders.packing.retry"));
    }

    [Fact]
    public void A_backup_has_a_handler_that_has_not_committed_yet()
    {
        Arrange("orders.packing.retry", "packing probe");
        var restored = new CatalogState();

        Array.ForEach(SavedGroup.CopyAll(_catalog.State), one => SavedGroup.Decode(one.Encode())?.Restore(restored));

        Assert.Equal(["packing"], restored.Consumers.Groups.Keys);
    }

    private void Arrange(string topics, string groups)
    {
        foreach (var topic in topics.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            _catalog.Apply(new CreateTopic(topic, 1, [], [7]));
        }

        foreach (var group in groups.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(one => one.Split('=')))
        {
            _catalog.Apply(new SaveMembership(group[0], Membership.None with { Revision = 1 }));
            if (group is [var name, [var digit]])
            {
                _catalog.Apply(new CommitOffsets(name, -1, [new("orders", [new(0, digit - '0', string.Empty)])]));
            }
        }
    }

    private RetentionHold HoldOf(string name)
    {
        var topic = _catalog.State.Topics[name];
        return RetentionHold.Of(topic, 0, TopicReader.Copy(_catalog.State, new HashSet<long> { topic.Id })[topic.Id]);
    }
}
