using Sampan.Queue.Machine.Tests.Fixture;
using Sampan.Queue.Machine.Uploads;
using Sampan.Queue.Records;

namespace Sampan.Queue.Machine.Tests;

/// <summary>Purpose: a batch that arrives in parts has the effect of one append, or none.</summary>
public sealed class UploadTests : IDisposable
{
    private static readonly TestBatch _large = new(2, 400, Timestamp: 5000) { Producer = (9, 0, 0) };

    private readonly TestReplica _replica = new();

    [Fact]
    public void Small_batches_pass_an_upload_and_a_retry_is_stored_once()
    {
        var (first, retry, small) = (Plan(), Plan(), new TestBatch(1));
        Assert.Null(_replica.Upload(first, commands: 2));
        _replica.Append(small);
        Assert.Equal(new PartitionResult(QueueOutcome.Done, 1, 0), _replica.Upload(retry));
        _replica.Append(small);
        Assert.Equal(new PartitionResult(QueueOutcome.Duplicate, 1, 0), _replica.Upload(first));
        Assert.Equal(new PartitionResult(QueueOutcome.Duplicate, 1, 0), _replica.Upload(Plan(), commands: 1));

        Assert.Equal(
            [.. small.StoredAt(0), .. _large.StoredAt(1), .. small.StoredAt(3)], _replica.ReadAll(TestReplica.First));
        Assert.Equal(_large.StoredAt(1), _replica.Read(2).Bytes);
        Assert.Equal(1, _replica.Machine.FindTimestamp(TestReplica.First, 5000));
        _replica.Checkpoint();
        Assert.Equal(["7-0-0", "7-0-3", "large-2", "state"], _replica.Names);
        _replica.Trim(3);
        _replica.Checkpoint();
        Assert.Equal(["7-0-3", "state"], _replica.Names);
    }

    [Fact]
    public void An_upload_continues_after_a_power_cut_and_after_a_snapshot()
    {
        var upload = Plan();
        _replica.Upload(upload, commands: 2);
        _replica.Checkpoint();
        using TestReplica restarted = new(_replica.Disk.Clone().Crash(new(1))), follower = new();
        follower.CatchUp(_replica);

        // Each part comes too early, in time, and again.
        var parts = upload.Plan().ToArray();
        foreach (var part in parts.Reverse().Concat(parts).Concat(parts))
        {
            Array.ForEach([_replica, restarted, follower], replica => replica.Apply(part));
        }

        Assert.Equal(_large.StoredAt(0), _replica.ReadAll(TestReplica.First));
        restarted.AssertEquals(_replica);
        follower.AssertEquals(_replica);
    }

    [Fact]
    public void Abandoned_damaged_and_late_uploads_leave_nothing()
    {
        var (abandoned, late) = (Plan(), Plan());
        _replica.Upload(abandoned, commands: 2);
        Assert.False(_replica.Machine.HasIdleUploads(_replica.TimeTicks += TimeSpan.TicksPerMinute));
        Assert.True(_replica.Machine.HasIdleUploads(++_replica.TimeTicks));
        Assert.Equal(QueueOutcome.NoUpload, _replica.Upload(abandoned)?.Outcome);

        byte[] damaged = [.. _large.Encode()[..^1], 1];
        Assert.Equal(QueueOutcome.Invalid, _replica.Upload(new(TestReplica.First, damaged))?.Outcome);
        _replica.Upload(late, commands: 2);
        _replica.Apply(QueueCommands.Drop(TestReplica.First.Topic));
        Assert.Equal(QueueOutcome.TopicDropped, _replica.Upload(late)?.Outcome);
        _replica.Checkpoint();
        Assert.Equal(["state"], _replica.Names);
    }

    [Fact]
    public void A_copy_of_a_message_is_stored_once() => Assert.Equal(
        [QueueOutcome.Done, QueueOutcome.Duplicate, QueueOutcome.Done],
        Array.ConvertAll([4, 4, 5], offset => _replica.Upload(
            new(TestReplica.First, new TestBatch(1).Encode()) { Source = (new(8, 0), offset) })?.Outcome));

    [Fact]
    public async Task No_command_and_no_answer_has_a_whole_large_batch()
    {
        var batch = new TestBatch(1, 2_500_000);
        var upload = new BatchUpload(TestReplica.First, batch.Encode());
        _replica.Append(new TestBatch(3));
        _replica.Upload(upload, commands: 1);
        Assert.InRange(upload.Plan().Max(command => command.Length), 1, 257 << 10);
        _replica.Upload(upload);

        var (read, bytes) = await RemoteBatches.ReadAsync(AskAsync, TestReplica.First, offset: 3, maxBytes: 1000);
        Assert.Equal((4, true), (read.NextOffset, bytes.Span.SequenceEqual(batch.StoredAt(3))));
        _replica.FlipBit("large-1", 2_000_000);
        Assert.True((await RemoteBatches.ReadAsync(AskAsync, TestReplica.First, 3, 1000)).Batches.IsEmpty);

        Task<ReadOnlyMemory<byte>> AskAsync(byte[] query)
        {
            var answer = QueueQueries.Answer(_replica.Machine, query);
            Assert.InRange(answer.Length, 0, QueueQueries.BatchBytesMax);
            return Task.FromResult(answer);
        }
    }

    /// <summary>Stored data has these bytes, so never change them.</summary>
    [Fact]
    public void Commands_files_and_format_3_keep_their_bytes()
    {
        const string Commands =
            "0B07000000000000000000000000000000000000000000003900000000029E84297D00000000000000000000000003E8"
            + "00000000000003E8FFFFFFFFFFFFFFFFFFFFFFFFFFFF000000010008000000000000000100000002000000000000000C"
            + "02000000000000003D000000080000000E0000000102E800";
        const string File =
            "00000000000000000000003900000000029E84297D00000000000000000000000003E800000000000003E8FFFFFFFFFF"
            + "FFFFFFFFFFFFFFFFFF000000010E0000000102E8000100000001000000000000000000000000000000E8030000000000"
            + "009EC7AC36";
        const string State =
            "535153540300000003000000000000000068BC16D148DE08000000000001000000070000000000000000000000000000"
            + "0000000000010000000000000001000000FDFFFFFFFFFFFFFF00000000000000000000F8B4C848DE0801000000000000"
            + "000000F8B4C848DE08E80300000000000045000000650000000F20652B01000000080000000000000001000000030000"
            + "0000000000FFFFFFFFFFFFFFFF0000000002000000000000000100000007000000000000000000000000000000000000"
            + "000000003900000000029E84297D00000000000000000000000003E800000000000003E8FFFFFFFFFFFFFFFFFFFFFFFF"
            + "FFFF00000001000800000000000000010000000200000000000000FEFFFFFFFFFFFFFF00000000000000000000000000"
            + "000000000000000000000000000000000000000000000000000080000000003D000000B3331FF00000F8B4C848DE08B5"
            + "32EBA4";
        var upload = new BatchUpload(TestReplica.First, new TestBatch(1, 1).Encode()) { Source = (new(8, 1), 2) };
        var begin = upload.Plan().Single();
        _replica.Apply(begin);
        _replica.Upload(upload, commands: 1);
        Assert.Equal(Commands, Convert.ToHexString([.. begin, .. upload.Plan().Single()]));
        _replica.Upload(upload);
        _replica.Checkpoint();
        Assert.Equal(File, Convert.ToHexString(_replica.Disk.Peek("/queue/q1/large-2")));
        Assert.Equal(State, Convert.ToHexString(_replica.Disk.Peek("/queue/q1/state")));
        using var restarted = new TestReplica(_replica.Disk.Clone().Crash(new(1)));
        restarted.AssertEquals(_replica);
    }

    public void Dispose() => _replica.Dispose();

    private static BatchUpload Plan() => new(TestReplica.First, _large.Encode()) { PartBytes = 200 };
}
