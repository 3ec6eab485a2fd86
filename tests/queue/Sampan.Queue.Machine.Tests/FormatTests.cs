using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Io;
using Sampan.Queue.Machine.Tests.Fixture;
using Sampan.Testing.Files;

namespace Sampan.Queue.Machine.Tests;

/// <summary>The bytes of format 1. Stored data has them, so never change a fixture: add one for a new format.</summary>
public sealed class FormatTests
{
    private const string StateFixture =
        "535153540100000004000000000000000068BC16D148DE08010000000300000000000000010000000700000000000000"
        + "00000000000000000000000002000000000000000200000000000000000000000000F8B4C848DE080100000000000000"
        + "0000F8B4C848DE08E8030000000000004600000066000000B7CE140F01000000000000000000F8B4C848DE0802000000"
        + "000000000000F8B4C848DE08E803000000000000460000004600000061F3467B01000000010000000000000000000000"
        + "E80300000000000000000000FFFFFFFFFFFFFFFF010000000500000000000000010000000000F8B4C848DE0801000000"
        + "000000000100000000000000000000005F17B9B1";

    private const string ClosedFixture =
        "00000000000000000000003A00000000027C5ED80700000000000000000000000003E800000000000003E80000000000"
        + "00000500010000000000000001100000000104E8E8000100000001000000000000000000000000000000E80300000000"
        + "00009EC7AC36";

    private const string OpenFixture =
        "00000000000000010000003A0000000002407BB88900000000000000000000000003E800000000000003E8FFFFFFFFFF"
        + "FFFFFFFFFFFFFFFFFF00000001100000000104E8E800";

    private static TestBatch Batch => new(1, 2) { Producer = (5, 1, 0) };

    [Fact]
    public void Commands_and_results_keep_their_bytes()
    {
        Assert.Equal(
            "01" + "0700000000000000" + "03000000" + "02000000" + "AABB",
            Convert.ToHexString(QueueCommands.Append(new PartitionBatch(new(7, 3), new byte[] { 0xAA, 0xBB }))));
        Assert.Equal(
            "02" + "0700000000000000" + "03000000" + "0900000000000000" + "01",
            Convert.ToHexString(QueueCommands.Trim(new PartitionTrim(new(7, 3), 9, ClosesFile: true))));
        Assert.Equal(
            "07" + "0700000000000000" + "03000000" + "01000000" + "AA",
            Convert.ToHexString(QueueCommands.Resume(new PartitionBatch(new(7, 3), new byte[] { 0xAA }))));
        Assert.Equal("03" + "0700000000000000", Convert.ToHexString(QueueCommands.Drop(7)));
        Assert.Equal("08" + "0700000000000000" + "0900000000000000", Convert.ToHexString(QueueCommands.Forget(7, 9)));
        Assert.Equal(
            "04" + "0700000000000000" + "03000000" + "0800000000000000" + "0900000000000000"
            + "0700000000000000" + "04000000" + "01000000" + "AA",
            Convert.ToHexString(
                QueueCommands.Move(new(7, 3), 8, 9, new PartitionBatch(new(7, 4), new byte[] { 0xAA }))));
        Assert.Equal(
            "05" + "0700000000000000" + "03000000"
            + "0600000000000000" + "04000000" + "0800000000000000" + "0900000000000000" + "01000000" + "AA",
            Convert.ToHexString(
                QueueCommands.Deliver(new(7, 3), new DeliveredBatch(new(6, 4), 8, 9, new byte[] { 0xAA }))));
        Assert.Equal(
            new PartitionResult(QueueOutcome.Duplicate, 9, 4),
            QueueCommands.ResultAt(Convert.FromHexString("01" + "0900000000000000" + "0400000000000000"), 0));
    }

    [Fact]
    public void Files_are_written_as_in_the_fixtures()
    {
        using var replica = new TestReplica();
        replica.Append(Batch);
        replica.Trim(0, closesFile: true);
        replica.Append(new TestBatch(1, 2));
        replica.Apply(QueueCommands.Drop(3));
        replica.Checkpoint();
        Assert.Equal(
            [ClosedFixture, OpenFixture, StateFixture],
            replica.Names.Select(name => Convert.ToHexString(replica.Disk.Peek("/queue/q1/" + name))),
            StringComparer.Ordinal);
    }

    [Fact]
    public void Sources_of_a_partition_keep_their_bytes()
    {
        var command = QueueCommands.Deliver(
            new(6, 4), new DeliveredBatch(TestReplica.First, 8, 9, new TestBatch(1).Encode()));
        using var replica = new TestReplica();
        replica.Apply(command);
        replica.Checkpoint();
        Assert.Contains(
            "01000000" + "0600000000000000" + "04000000" + "0900000000000000" + "FFFFFFFFFFFFFFFF" + "00000000",
            Convert.ToHexString(replica.Disk.Peek("/queue/q1/state")),
            StringComparison.Ordinal);
        using var restarted = replica.AfterPowerCut();
        Assert.Equal(new(QueueOutcome.Duplicate, 9, 0), QueueCommands.ResultAt(restarted.Apply(command).Span, 0));
    }

    [Fact]
    public void Fixtures_are_read()
    {
        using var replica = new TestReplica(DiskWith(Convert.FromHexString(StateFixture)));
        Assert.Equal(4UL, replica.Machine.AppliedIndex);
        Assert.Equal([.. Batch.StoredAt(0), .. new TestBatch(1, 2).StoredAt(1)], replica.ReadAll(TestReplica.First));
        Assert.Equal(0, replica.Machine.FindTimestamp(TestReplica.First, 1000));
        Assert.Equal(QueueOutcome.Duplicate, replica.Append(Batch).Outcome);
        Assert.Equal(QueueOutcome.TopicDropped, replica.Append(Batch, new PartitionId(3, 0)).Outcome);
    }

    [Fact]
    public void Later_format_stops_the_region_and_stays_unchanged()
    {
        var state = Convert.FromHexString(StateFixture);
        state[4] = 6;
        BinaryPrimitives.WriteUInt32LittleEndian(state.AsSpan(^4..), Crc32C.Of(state.AsSpan(..^4)));
        var disk = DiskWith(state);
        var thrown = Assert.Throws<InvalidDataException>(() => new TestReplica(disk));
        Assert.Contains("format 6", thrown.Message, StringComparison.Ordinal);
        Assert.Equal(["7-0-0", "7-0-1", "state"], disk.List("/queue/q1"));
    }

    private static SimulatedFileSystem DiskWith(byte[] state)
    {
        var disk = new SimulatedFileSystem(new Prng(1));
        disk.CreateDirectory("/queue");
        disk.CreateDirectory("/queue/q1");
        Write("state", state);
        Write("7-0-0", Convert.FromHexString(ClosedFixture));
        Write("7-0-1", Convert.FromHexString(OpenFixture));
        return disk;

        void Write(string name, byte[] bytes)
        {
            using var file = disk.Open("/queue/q1/" + name, FileOpenMode.CreateNew);
            file.Write(0, bytes);
        }
    }
}
