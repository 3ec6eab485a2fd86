using Confluent.Kafka;
using Xunit.Sdk;

namespace Sampan.Robustness.Tests.Queues;

/// <summary>Tests that a message which was acknowledged without an offset must be stored exactly once.</summary>
public sealed class QueueHistoryTests
{
    private readonly QueueHistory _history = new();

    public QueueHistoryTests() => _history.Acknowledge(6, Offset.Unset, (3, 1));

    [Fact]
    public void A_message_that_is_read_once_is_accepted()
    {
        _history.Read("group", 6, 0, (3, 1));
        _history.CheckStored();
    }

    [Fact]
    public void A_message_that_is_not_read_in_its_partition_is_lost()
    {
        Assert.Throws<TrueException>(_history.CheckStored);
        _history.Read("group", 5, 0, (3, 1));
        Assert.Throws<TrueException>(_history.CheckStored);
    }

    [Fact]
    public void A_message_that_is_read_at_two_offsets_is_a_duplicate()
    {
        _history.Read("group", 6, 0, (3, 1));
        Assert.Throws<TrueException>(() => _history.Read("group", 6, 1, (3, 1)));
    }
}
