using Sampan.Queue.Catalog;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Tests.Fixture;
using Sampan.Queue.Operating;
using Sampan.Queue.Tests.Compaction;

namespace Sampan.Queue.Tests.Operating;

/// <summary>Purpose: a repair of dead letters does what it reports, and a refused one changes nothing.</summary>
public sealed class DeadLetterMovesTests : IDisposable
{
    private readonly Topic _dead = new("dead", TestReplica.First.Topic, [1], []), _retry = new("retry", 8, [1], []);
    private readonly CompactedReplica _region = new();

    public void Dispose() => _region.Dispose();

    [Fact]
    public async Task A_retry_stops_if_its_letters_have_moved()
    {
        _region.Send("a=1 b=2 c=3");
        var moves = Moves(beforeFirstCommand: () => RemoveAsync(1, retry: null));

        var error = await Assert.ThrowsAsync<CommandException>(() => moves.RetryAsync(_region.Status, _retry));

        Assert.Contains("Another command", error.Message, StringComparison.Ordinal);
        Assert.Equal("3:a=1 4:c=3", Show(_dead));
    }

    [Fact]
    public async Task Two_retries_at_once_send_each_letter_once()
    {
        _region.Send("a=1 b=2");

        await Moves(() => Moves().RetryAsync(_region.Status, _retry)).RetryAsync(_region.Status, _retry);

        Assert.Equal((0, "0:a=1 1:b=2"), (_region.Status.CountFrom(0), Show(_retry)));
    }

    [Theory]
    [InlineData(1, "of retry")]
    [InlineData(2, "of dead")]
    public async Task A_letter_above_a_limit_is_named_before_any_change_and_can_be_deleted(int offset, string limit)
    {
        _region.Send(CompactedReplica.Batch($"a=1 b={new string('2', 2_000_000)} c=3", compression: 4));

        var error = await Assert.ThrowsAsync<CommandException>(() => RemoveAsync(offset, _retry));

        Assert.Matches($"at offset 1 .* max.message.bytes {limit}", error.Message);
        Assert.Equal("0:a=1 1:b=2 2:c=3", Show(_dead));
        await RemoveAsync(1, retry: null);
        Assert.Equal("3:a=1 4:c=3", Show(_dead));
    }

    [Fact]
    public async Task A_position_that_has_moved_removes_nothing()
    {
        _region.Send("a=1 b=2 c=3");
        Assert.True(await RemoveAsync(1, retry: null));

        Assert.False(await RemoveAsync(1, retry: null));
        Assert.False(await RemoveAsync(2, _retry));
        Assert.False(await Moves().TryRemoveAsync(partition: 0, offset: 3, "another", retry: null));
        Assert.False(await Moves().TryRemoveAsync(partition: 1, offset: 3, "another", retry: null));
        Assert.Equal("3:a=1 4:c=3", Show(_dead));
    }

    private Task<bool> RemoveAsync(int offset, Topic? retry) =>
        Moves().TryRemoveAsync(partition: 0, offset, $"dead/0/{offset}/{1000 + offset}", retry);

    private string Show(Topic topic) => CompactedReplica.Show(_region.Replica.ReadAll(new PartitionId(topic.Id, 0)));

    private DeadLetterMoves Moves(Func<Task>? beforeFirstCommand = null) =>
        new(new Access(_region.Replica, new(beforeFirstCommand ?? (() => Task.CompletedTask))), _dead);

    private sealed class Access(TestReplica replica, Lazy<Task> interruption) : RegionAccess
    {
        public override Task<ReadOnlyMemory<byte>> QueryAsync(ulong region, byte[] query) =>
            Task.FromResult(QueueQueries.Answer(replica.Machine, query));

        public override async Task<ReadOnlyMemory<byte>> ProposeAsync(ulong region, byte[] command)
        {
            await interruption.Value;
            return replica.Apply(command);
        }
    }
}
