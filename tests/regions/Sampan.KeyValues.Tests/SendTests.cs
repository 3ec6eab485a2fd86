using Sampan.KeyValues.Tests.Fixture;
using Sampan.Placement.Rules;
using Sampan.Placement.State;
using Sampan.Regions.Machine.Outbox;
using Sampan.Regions.Protocol;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a write stores its messages if and only if it commits, in the order of the commits.</summary>
public sealed class SendTests
{
    // The first use removes the context of the test, so that everything runs on its thread.
    private ThreeRegions Three => field ??= new ThreeRegions();

    [Fact]
    public async Task Only_a_write_that_commits_stores_its_messages()
    {
        await Three.Store.WriteAsync(Send("t", "k", "1"), Put("a", "1"), Send("u", key: null, "2"));
        await Three.Store.WriteAsync(Send("t", "k", "refused there"), Put("a", "2").IfAbsent());
        await Three.Store.WriteAsync(Send("t", "k", "refused here"), Put("z", "2").IfPresent());
        await Assert.ThrowsAsync<IOException>(() => Three.Store.TransactAsync(keys =>
        {
            keys.Send("t", "k", "thrown");
            throw new IOException();
        }));
        await Three.Store.TransactAsync(async keys =>
        {
            keys.Send("t", "k", "3");
            keys.Send("t", "k", $"{await keys.CountAsync("a") + 3}");
        });

        Assert.Equal("t:k:1 u::2 t:k:3 t:k:4", await ListAsync());
    }

    [Fact]
    public async Task Rows_have_the_order_of_the_decisions_also_after_a_move()
    {
        for (var i = 0; i < 5; i++)
        {
            await Three.Store.WriteAsync(Add("a", 1), Add("i", 1));
        }

        var deciding = Three.Delay(TransactionStepKind.Decide);
        var first = Three.Store.WriteAsync(Add("a", 1), Add("a", 1), Send("t", "k", "late")).AsTask();
        await Three.Store.WriteAsync(Put("b", "1"), Send("t", "k", "early"));
        deciding.SetResult();
        await first;
        Three.Regions.Move(2, 3, OutboxKeys.Prefix, end: null);
        await Three.Store.WriteAsync(Send("t", "k", "moved"));

        Assert.Equal("t:k:early t:k:late t:k:moved", await ListAsync());
    }

    [Theory]
    [InlineData(nameof(TransactionStepKind.Decide), "")]
    [InlineData(nameof(TransactionStepKind.Resolve), "t:k:1")]
    public async Task A_caller_that_dies_leaves_the_key_and_the_message_or_neither(string step, string messages)
    {
        Three.Delay(Enum.Parse<TransactionStepKind>(step));
        _ = Three.NewStore().WriteAsync(Put("a", "1"), Send("t", "k", "1")).AsTask();

        Three.Pass(seconds: 10);

        Assert.Equal(messages, await ListAsync());
        Assert.Equal(messages.Length > 0, await Three.Store.GetAsync("a") is not null);
    }

    [Theory]
    [InlineData(false, "s", "t", 2, "t:k:1")]
    [InlineData(false, "", "", 3, "t:k:1")]
    [InlineData(false, "s", "sampan-outbox/9", 1, "t:k:1")]
    [InlineData(false, "sampan-outbox/", "sampan-outbox0", 1, "")]
    [InlineData(true, "s", "t", 2, "t:k:1")]
    [InlineData(true, "", "", 3, "t:k:1")]
    [InlineData(true, "sampan-outbox/", "sampan-outbox0", 1, "")]
    public async Task Only_a_range_that_begins_among_the_rows_deletes_them(
        bool isInTransaction, string from, string to, long count, string messages)
    {
        await Three.Store.WriteAsync(Put("a", "1"), Put("sales", "1"), Put("scores", "1"), Send("t", "k", "1"));

        var deleted = isInTransaction
            ? await Three.Store.TransactAsync(transaction => transaction.DeleteRangeAsync(from, to).AsTask())
            : await Three.Store.DeleteRangeAsync(from, to);

        Assert.Equal((count, messages), (deleted, await ListAsync()));
    }

    [Fact]
    public async Task A_region_refuses_a_message_whose_row_it_would_not_own()
    {
        Three.Regions.Move(2, 3, $"{new Bytes(OutboxKeys.Next)}", end: null);

        var refusal = await Assert.ThrowsAsync<CommandException>(
            () => Three.Store.WriteAsync(Put("a", "1"), Send("t", "k", "1")).AsTask());

        Assert.Contains("ends within the keys below sampan-outbox/", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(await Three.ListAsync());
    }

    [Theory]
    [InlineData("", "sampan-outbox/")]
    [InlineData("sampan-outbox/", "sampan-outbox0")]
    public void The_placement_never_divides_the_rows_from_their_next_key(string start, string division)
    {
        var keys = KeyBounds.Of(Base.KeyRange.From(((Bytes)start).Memory));

        Assert.Equal(division, $"{(Bytes)KeyGroups.FindDivision(keys!, OutboxKeys.Next.Span, parts: 0)!}");
        Assert.False(KeyGroups.MayBeginWith(OutboxKeys.Next.Span, parts: 2));
    }

    [Fact]
    public void A_message_is_never_an_intent()
    {
        var step = new TransactionStep(TransactionStepKind.Prepare, id: 1)
        {
            Operations = [Send("t", "k", "1").Operation],
        };

        Assert.Null(RegionFormat.StepsOf(TransactionStep.CommandOf(step.Encode().Span, step.Command)));
    }

    [Fact]
    public void A_wrong_message_is_refused_at_once()
    {
        var large = Assert.Throws<ArgumentException>(() => Send("t", "k", new byte[OutboxMessage.BytesMax]));

        Assert.Contains("it must have at most 1,040,000", large.Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => Send(string.Empty, "k", "1"));
        Assert.Throws<InvalidOperationException>(() => Send("t", "k", "1").IfAbsent());
        Assert.Throws<InvalidOperationException>(() => Send("t", "k", "1").IfAtLeast(1));
        Assert.Throws<InvalidOperationException>(() => Send("t", "k", "1").ReturnPrevious());
        Assert.Throws<InvalidOperationException>(() => Send("t", "k", "1").ExpireAfter(TimeSpan.FromDays(1)));
    }

    // The stored numbers: two halves of the topic's ID 0x1A3_185C_5000 with the bit 30, and the partition 5.
    [Theory]
    [InlineData("", null, null)]
    [InlineData("05000000", null, 5)]
    [InlineData("070000000600000005000000", null, 5)]
    [InlineData("8C06004000505C5805000000", 0x1A3_185C_5000, 5)]
    [InlineData("070000008C06004000505C5805000000", 0x1A3_185C_5000, 5)]
    [InlineData("8C06004000505C580500000002000000", null, 2)]
    public void Only_the_last_choice_of_a_row_counts(string choices, long? topicId, int? partition)
    {
        byte[] value =
            [.. OutboxRow.Encode(1, Send("t", "k", "1").Operation.Operand.Span), .. Convert.FromHexString(choices)];

        var row = Assert.NotNull(OutboxRow.TryDecode(OutboxKeys.Of(7), revision: 7, value));

        Assert.Equal((topicId, partition), (row.TopicId, row.Partition));
        Assert.True(topicId is not { } id || value.AsSpan().EndsWith(OutboxRow.EncodeChoice(id, 5)));
    }

    [Fact]
    public void A_damaged_row_is_no_row()
    {
        var prng = new Base.Prng(96);
        var value = OutboxRow.Encode(1, Send("t", "k", "1", [new("name", "text")]).Operation.Operand.Span);
        Assert.Equal("text", OutboxRow.TryDecode(OutboxKeys.Of(7), revision: 7, value)?.Message.Headers[0].Value);
        Assert.Null(OutboxRow.TryDecode(OutboxKeys.Of(8), revision: 7, value));
        Assert.Null(OutboxRow.TryDecode(OutboxKeys.Next.Span, revision: 7, value));
        for (var length = 0; length < value.Length; length++)
        {
            Assert.Null(OutboxRow.TryDecode(OutboxKeys.Of(7), revision: 7, value.AsMemory(0, length)));
        }

        for (var i = 0; i < 5000; i++)
        {
            byte[] changed = [.. value, 0, 0, 0, 0];
            changed[prng.NextBelow(changed.Length)] = (byte)prng.NextBelow(256);
            Assert.False(OutboxRow.TryDecode(OutboxKeys.Of(7), 7, changed) is { Partition: < 0 } or { TimeTicks: < 0 });
        }
    }

    private async Task<string> ListAsync() => string.Join(' ', await Three.Store.ScanAsync(OutboxKeys.Prefix)
        .Select(pair => OutboxRow.TryDecode(pair.Key.Span, pair.Revision, pair.Value.Memory)!.Value.Message)
        .Select(one => $"{one.Topic}:{new Bytes(one.Key ?? default)}:{new Bytes(one.Value ?? default)}").ToListAsync());
}
