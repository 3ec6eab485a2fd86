using Sampan.Queue.Machine.State;
using Sampan.Queue.Machine.Tests.Fixture;
using Sampan.TestSupport;

namespace Sampan.Queue.Machine.Tests;

/// <summary>
/// Purpose: after a jump of its offsets, a partition is an ordinary one, also if an earlier release has stored a gap.
/// </summary>
public sealed class JumpTests : IDisposable
{
    private const long Now = 1_767_225_600_000_000;
    private const string Id = "070000000000000000000000";

    // Format 4 without its CRC: the head, and one partition with a floor, and without files, sources and producers.
    private const string StateFixture = "53515354" + "04000000" + "0200000000000000" + "0068BC16D148DE08" + "00"
        + "00000000" + "01000000" + Id + "0000000000000000" + "0000000000000000" + "FEFFFFFF" + "0040204648470600"
        + "00000000" + "00000000" + "FFFFFFFFFFFFFFFF" + "00000000";

    private readonly TestReplica _replica = new();

    private PartitionStatus Status => _replica.Machine.GetStatus(TestReplica.First);

    public void Dispose() => _replica.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_end_follows_the_last_message_and_a_read_in_the_hole_gets_the_next_one(bool hasGap)
    {
        _replica.Append(new TestBatch(3));
        Jump(hasGap);
        _replica.Checkpoint();
        using var restarted = _replica.AfterPowerCut();
        using var replica = new TestReplica();
        replica.CatchUp(restarted);
        long[] positions = [3, 500, Now];

        Assert.Equal(3, replica.Machine.GetStatus(TestReplica.First).EndOffset);
        Assert.All(positions, at => Assert.Equal(new(QueueOutcome.Done, 0, at, 0, at), replica.Read(at).Read));
        Assert.Equal(QueueOutcome.OffsetOutOfRange, replica.Read(Now + 1).Read.Outcome);
        Assert.Equal(Now, replica.Append(new TestBatch(2)).Offset);
        Assert.All(positions, at => Assert.Equal(new TestBatch(2).StoredAt(Now), replica.Read(at).Bytes));
        Assert.Equal(Now, replica.Machine.FindTimestamp(TestReplica.First, -1, fromOffset: 3));
        Assert.Equal([5, 2, 2], ((long[])[0, 3, 500]).Select(replica.Machine.GetStatus(TestReplica.First).CountFrom));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_retention_keeps_a_position_after_the_last_message_valid(bool hasGap)
    {
        _replica.Append(new TestBatch(3));
        Jump(hasGap);
        _replica.TimeTicks += TimeSpan.TicksPerDay;
        Expire();
        Assert.Equal((3, 3), (Status.StartOffset, Status.EndOffset));

        _replica.Append(new TestBatch(2));
        Expire();
        using var follower = new TestReplica();
        follower.CatchUp(_replica);
        Assert.Equal(new TestBatch(2).StoredAt(Now), follower.Read(3).Bytes);

        _replica.TimeTicks += TimeSpan.TicksPerDay;
        Expire();
        _replica.Checkpoint();
        Assert.Equal(Now + 2, Status.StartOffset);
        Assert.Equal([QueueState.FileName], _replica.Names);

        void Expire()
        {
            if (_replica.Machine.PlanRetention(TestReplica.First, new(1000, -1), _replica.TimeTicks) is { } trim)
            {
                _replica.Apply(QueueCommands.Trim(trim));
            }
        }
    }

    [Fact]
    public void Jumps_store_no_batch_and_keep_their_format()
    {
        var (jump, begin) = (QueueCommands.Jump(2, TestReplica.First), QueueCommands.BeginWithJump(TestReplica.First));
        Assert.Equal("11" + "0200000000000000" + "0000000000000000" + Id, Convert.ToHexString(jump));
        Assert.Equal("12" + Id, Convert.ToHexString(begin));

        _replica.Apply(begin);
        _replica.TimeTicks += TimeSpan.TicksPerSecond;
        _replica.Apply(begin);
        _replica.Checkpoint();

        var stored = QueueState.Join([Convert.FromHexString(StateFixture)]);
        Assert.Equal([QueueState.FileName], _replica.Names);
        Assert.Equal(Convert.ToHexString(stored), Convert.ToHexString(_replica.Disk.Peek("/queue/q1/state")));
        Assert.Equal(Now, QueueState.Decode(stored)?.Partitions[TestReplica.First].NextOffset);
    }

    [Fact]
    public void Offsets_rise_with_each_kind_of_jump_and_of_append()
    {
        Jump(hasGap: false);
        Jump(hasGap: true);
        Jump(hasGap: false);
        var offset = _replica.Upload(new(TestReplica.First, new TestBatch(1, 2_000_000).Encode()))?.Offset;
        _replica.Checkpoint();
        using var restarted = _replica.AfterPowerCut();

        Assert.Equal(Now + 2_000_000_000, offset);
        Assert.Equal(offset + 1, restarted.Read(0).Read.NextOffset);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_region_that_an_earlier_release_has_restored_stores_a_gap(bool isEarlier)
    {
        var stored = SavedPartitions.Encode([new Partition(TestReplica.First)], startsRegion: !isEarlier);
        _replica.Machine.State.Replace(QueueState.Decode(stored)!);

        Assert.Equal(Now, _replica.Append(new TestBatch(1)).Offset);
        Assert.Equal((isEarlier ? 2 : 4, isEarlier), (stored[4], _replica.Machine.State.Files.Any(file => file.IsGap)));
    }

    private void Jump(bool hasGap) =>
        _replica.Apply(hasGap ? StoredGaps.Read("skip-to-clock") : QueueCommands.Jump(0, TestReplica.First));
}
