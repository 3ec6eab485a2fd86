using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.State;
using Sampan.Queue.Machine.Tests.Fixture;

namespace Sampan.Queue.Machine.Tests;

/// <summary>Purpose: after a loss or a deletion, offsets continue exactly where the command says.</summary>
public sealed class ContinueTests : IDisposable
{
    private const long Now = 1_767_225_600_000_000;
    private const string Id = "070000000000000000000000";

    // Format 5 without its CRC: the head with 100 skipped offsets, and one partition that begins at 3.
    private const string StateFixture = "53515354" + "05000000" + "0000000000000000" + "0000000000000000" + "01"
        + "6400000000000000" + "00000000" + "01000000" + Id + "0300000000000000" + "0300000000000000"
        + "00000000" + "00000000" + "FFFFFFFFFFFFFFFF" + "00000000";

    private static readonly PartitionId _first = TestReplica.First, _second = _first with { Number = 1 };

    private readonly TestReplica _replica = new();

    public void Dispose() => _replica.Dispose();

    [Theory]
    [InlineData(0, 0, 3)]
    [InlineData(100, 0, 103)]
    [InlineData(100, QueueCommands.ToClock, Now)]
    public void A_partition_continues_at_its_end_unless_it_must_jump(long skipped, long first, long expected)
    {
        _replica.Append(new TestBatch(3));
        _replica.Apply(QueueCommands.Continue(0, skipped, [(_first, first), (_second, 40)]));
        _replica.Checkpoint();
        using var restarted = _replica.AfterPowerCut();

        Assert.Equal(3, restarted.Machine.GetStatus(_first).EndOffset);
        Assert.Equal(expected, restarted.Append(new TestBatch(2)).Offset);
        Assert.Equal(new TestBatch(2).StoredAt(expected), restarted.Read(3).Bytes);
        Assert.Equal(40 + skipped, restarted.Machine.GetStatus(_second).NextOffset);
    }

    [Fact]
    public void Only_an_unused_partition_begins_at_an_offset_and_a_drop_returns_the_ends_once()
    {
        _replica.Apply(QueueCommands.BeginAt([(_first, 40)]));
        _replica.Append(new TestBatch(2));
        _replica.Apply(QueueCommands.BeginAt([(_first, 90), (_second, 5)]));
        var status = _replica.Machine.GetStatus(_first);

        Assert.Equal((40, 42), (status.StartOffset, status.EndOffset));
        var ends = QueueCommands.EndsOf(_replica.Apply(QueueCommands.Drop(_first.Topic)).Span);
        Assert.Equal([42, 5], ends?.Values.ToArray() ?? []);
        Assert.Null(QueueCommands.EndsOf(_replica.Apply(QueueCommands.Drop(_first.Topic)).Span));
        _replica.Apply(QueueCommands.BeginAt([(_first, 40)]));
        Assert.Empty(_replica.Machine.GetPartitions());
    }

    [Fact]
    public void The_commands_and_a_restored_state_keep_their_format()
    {
        var stored = QueueState.Join([Convert.FromHexString(StateFixture)]);
        Assert.Equal("13" + Id + "0300000000000000", Convert.ToHexString(QueueCommands.BeginAt([(_first, 3)])));
        Assert.Equal(
            "14" + "0200000000000000" + "6400000000000000" + Id + "FFFFFFFFFFFFFFFF",
            Convert.ToHexString(QueueCommands.Continue(2, 100, [(_first, QueueCommands.ToClock)])));
        Assert.Equal(stored, SavedPartitions.Encode([Partition.EmptyAt(_first, 3)], startsRegion: true, skipped: 100));

        _replica.Machine.State.Replace(QueueState.Decode(stored)!);

        Assert.Equal(103, _replica.Append(new TestBatch(1)).Offset);
        Assert.Equal(104, _replica.Append(new TestBatch(1)).Offset);
        Assert.Equal(4, _replica.Machine.State.Freeze().Parts[0][4]);
    }

    [Fact]
    public void A_restored_due_stage_always_jumps()
    {
        var due = DelayedTopic.StageOf(_first, DelayedTopic.DueStage);
        var stored = SavedPartitions.Encode([Partition.EmptyAt(due, 3)], startsRegion: true, skipped: 0);
        _replica.Machine.State.Replace(QueueState.Decode(stored)!);

        _replica.Apply(QueueCommands.Trim());

        Assert.Equal(Now, _replica.Machine.GetStatus(due).NextOffset);
    }
}
