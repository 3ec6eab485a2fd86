using System.Buffers;
using Sampan.Base;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Compaction;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Machine.Repairs;
using Sampan.Queue.Machine.Tests.Fixture;
using Sampan.Queue.Records;
using Sampan.TestSupport;

namespace Sampan.Queue.Tests.Compaction;

/// <summary>Purpose: a compaction removes exactly what its rules allow, on all replicas alike (I-103).</summary>
public sealed class CompactionTests : IDisposable
{
    private readonly CompactedReplica _leader = new();

    private static PartitionId Id => TestReplica.First;

    private TestReplica Replica => _leader.Replica;

    public void Dispose() => _leader.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Latest_values_and_messages_without_a_key_keep_their_offsets_times_and_compression(int compression)
    {
        _leader.Send(CompactedReplica.Batch($"a=1 b={new string('2', 500)} c=3 =4 =5 a=6", compression));
        _leader.Send("c=7", "a=8 c=9");
        Assert.Equal("1:b=2 3:=4 4:=5 7:a=8 8:c=9", _leader.Compact());
        var first = Replica.Read(0, maxBytes: 1).Bytes;
        Assert.Equal(compression, RecordBatch.Compression(first));
        Assert.Equal([1001, 1003, 1004], BatchMessageReader.Read(first).Select(message => message.Timestamp));
        Assert.Equal("7:a=8 8:c=9", CompactedReplica.Show(Replica.Read(5, maxBytes: 1).Bytes));
        Assert.Equal([5, 2, 0], ((long[])[0, 7, 9]).Select(_leader.Status.CountFrom));
        Assert.True(Replica.Checkpoint());
        Assert.Equal(["7-0-1-1", "state"], Replica.Names);
    }

    [Fact]
    public void Tombstone_stays_for_its_retention_after_the_compaction_and_while_it_is_the_last_message()
    {
        _leader.Send("a=1 b=2 c=3", "a");
        Assert.Equal("1:b=2 2:c=3 3:a", _leader.Compact(afterMs: 5000));
        _leader.Send("b");
        Assert.Equal("2:c=3 3:a 4:b", _leader.Compact(afterMs: 999));
        Assert.Equal("2:c=3 4:b", _leader.Compact(afterMs: 1));
        Assert.Equal("2:c=3 4:b", _leader.Compact(afterMs: 5000));
        _leader.Send("d=4");
        Assert.Equal("2:c=3 5:d=4", _leader.Compact());
    }

    [Fact]
    public void Retention_of_a_tombstone_begins_again_with_a_restore()
    {
        var rules = new CompactionRules { TombstoneRetentionMs = 1000, RestoredMs = 9000 };

        Assert.False(rules.HasExpired(tombstoneMs: 1, DateTimeOffset.FromUnixTimeMilliseconds(9999)));
        Assert.True(rules.HasExpired(tombstoneMs: 1, DateTimeOffset.FromUnixTimeMilliseconds(10_000)));
    }

    [Fact]
    public void Settings_decide_when_a_compaction_is_due()
    {
        _leader.Rules = new() { FileAgeMs = 100, LagMsMin = 200, DirtyRatio = 0.6, LagMsMax = 1000 };
        _leader.Send("a=1 a=2 b=3");
        Assert.Equal("0:a=1 1:a=2 2:b=3", _leader.Compact(afterMs: 199));
        _leader.Send("a=4");
        Assert.Equal("1:a=2 2:b=3 3:a=4", _leader.Compact(afterMs: 1));
        Assert.Equal("1:a=2 2:b=3 3:a=4", _leader.Compact(afterMs: 998));
        Assert.Equal("2:b=3 3:a=4", _leader.Compact(afterMs: 1));

        _leader.Rules = new() { FileAgeMs = long.MaxValue, FileBytes = 100, LagMsMax = 1000 };
        _leader.Send("a=5");
        Assert.Equal("2:b=3 3:a=4 4:a=5", _leader.Compact());
        _leader.Send("a=6");
        Assert.Equal("2:b=3 5:a=6", _leader.Compact());
        _leader.Send("a=7");
        Assert.Equal("2:b=3 6:a=7", _leader.Compact(afterMs: 1000));
    }

    [Fact]
    public void Merged_files_still_expire()
    {
        _leader.Rules = new() { RetentionMs = 1000 };
        _leader.Send("old=1");
        for (var i = 0; i < 8; i++)
        {
            _leader.Run(afterMs: 300);
            _leader.Send("new=2");
        }

        Assert.Equal(1, Replica.Machine.PlanRetention(Id, new(1000, -1), Replica.TimeTicks)?.Offset);
    }

    [Fact]
    public void Age_of_restored_messages_counts_from_the_first_command()
    {
        _leader.Send("a=1");
        Replica.Machine.State.IsRestored = true;
        Replica.TimeTicks += TimeSpan.TicksPerDay;
        _leader.Send("b=2");
        Assert.Null(Replica.Machine.PlanRetention(Id, new(1000, -1), Replica.TimeTicks));
    }

    [Fact]
    public void Unreadable_batch_stays_with_the_tombstones_that_may_delete_its_keys()
    {
        var garbage = BatchWriter.Wrap("no gzip"u8, 1, 1, (0, 0), flags: 1);
        _leader.Send("a=1");
        _leader.Send(garbage);
        _leader.Send("a b=2 b=3");
        _leader.Run();
        _leader.Send("c=4");
        Assert.Equal(1, _leader.Run(afterMs: 5000).Unreadable?.Offset);
        Assert.Equal(garbage[8..], Replica.Read(0, maxBytes: 1).Bytes[8..]);
        Assert.Equal("2:a 4:b=3 5:c=4", CompactedReplica.Show(Replica.Read(2).Bytes));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Jumps_producers_and_cursors_survive(bool hasGap)
    {
        var retried = new TestBatch(1, Timestamp: 'x') { Producer = (5, 0, 0) };
        _leader.Send("a=1 b=2", "c=3");
        Replica.Append(retried);
        var (cursor, bytes) = (default(ReadCursor), new ArrayBufferWriter<byte>());
        Replica.Machine.ReadBatches(Id, 0, 1, atLeastOne: true, ref cursor, bytes);
        _leader.TryApply(hasGap ? StoredGaps.Read("skip-to-clock") : QueueCommands.Jump(0));
        _leader.Send("b=4");
        Assert.Equal($"0:a=1 2:c=3 3:=x {_leader.Status.EndOffset - 1}:b=4", _leader.Compact());
        Assert.Equal(4, _leader.Status.CountFrom(0));
        Assert.InRange(_leader.Status.SizeBytes, 0, 1000);
        Assert.Equal(new(QueueOutcome.Duplicate, 3, 0), Replica.Append(retried));
        Replica.Machine.ReadBatches(Id, 2, 1, atLeastOne: true, ref cursor, bytes);
        Assert.Equal("0:a=1 1:b=2 2:c=3", CompactedReplica.Show(bytes.WrittenMemory));
    }

    [Fact]
    public void Last_message_before_a_stored_gap_stays()
    {
        _leader.Send("a=1 b=2", "a");
        _leader.TryApply(StoredGaps.Read("skip-to-clock"));
        _leader.Run();
        Assert.Equal(("1:b=2 2:a", 3), (_leader.Compact(afterMs: 5000), _leader.Status.EndOffset));
    }

    [Fact]
    public void Deleted_key_does_not_return_if_the_next_leader_can_read_its_batch()
    {
        var usual = _leader.Options;
        _leader.Options = usual with
        {
            Expand = (kind, bytes) => kind == 0 ? bytes : throw new InvalidDataException("it is too large"),
        };
        _leader.Send(CompactedReplica.Batch("a=1", compression: 1));
        _leader.Send("a b=2");
        _leader.Run();

        _leader.Options = usual;
        _leader.Send("b=3");
        Assert.Equal("0:a=1 1:a 3:b=3", _leader.Compact(afterMs: 5000));
    }

    [Theory]
    [InlineData("")]
    [InlineData("c=0 c=1")]
    public void Batch_that_the_memory_does_not_allow_is_not_read_and_the_other_files_are_compacted(string before)
    {
        const int Bytes = 900_000;
        _leader.Options = _leader.Options with { BatchBytesMax = 1000, PartBytes = 10 };
        _leader.Send("a=1 a=2");
        Replica.Trim(0, closesFile: true);
        _leader.Send([.. before.Length > 0 ? [before] : (string[])[], $"b={new string('3', Bytes)} b=4", "a=5 b"]);

        var allocated = GC.GetAllocatedBytesForCurrentThread();
        var run = _leader.Run();

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, Bytes);
        Assert.Contains("memory", run.Unreadable?.Reason, StringComparison.Ordinal);
        Assert.Equal(
            before.Length > 0 ? "2:c=0 3:c=1 4:b=3 5:b=4 6:a=5 7:b" : "2:b=3 3:b=4 4:a=5 5:b",
            _leader.Compact(afterMs: 5000));
    }

    [Fact]
    public void Batch_that_expands_beyond_the_memory_stays()
    {
        _leader.Options = _leader.Options with { Expand = Decompression.For(64 << 20, expandedBytesMax: 1 << 20) };
        _leader.Send(CompactedReplica.Batch($"a=1 a={new string('2', 1 << 20)}", compression: 1));

        Assert.Contains("more than 1 MiB", _leader.Run().Unreadable?.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Read_in_the_hole_before_a_large_batch_returns_that_batch()
    {
        _leader.Send("a=1", "b=2", $"b={new string('3', 600_000)}");
        Assert.Equal("0:a=1 2:b=3", _leader.Compact());
        Assert.Equal("2:b=3", CompactedReplica.Show(Replica.Read(1, maxBytes: 1).Bytes));
        Assert.All(_leader.Log.Skip(3), command => Assert.InRange(command.Length, 1, 257 << 10));
    }

    [Fact]
    public void Replicas_agree_after_a_power_failure_a_transfer_or_a_repair_at_each_command()
    {
        var prng = new Prng(1);
        var keys = Enumerable.Range(0, 120).Select(_ => prng.NextBelow(30)).ToArray();
        _leader.Options = _leader.Options with { KeysMax = 16, PartBytes = 700 };
        _leader.Send([.. keys.Select(key => $"{key}={new string('v', 20)}").Chunk(3).Select(Join)]);
        var latest = keys.Index().Where(one => Array.LastIndexOf(keys, one.Item) == one.Index);
        Assert.Equal(Join(latest.Select(one => $"{one.Index}:{one.Item}=v")), _leader.Compact());
        Assert.True(Replica.Checkpoint());
        using var follower = new TestReplica();
        for (var index = 40; index <= _leader.Log.Count; index++)
        {
            Assert.True(follower.Follow(_leader.Log, index).Checkpoint());
            using var restarted = new TestReplica(follower.Disk.Clone().Crash(prng));
            var name = restarted.Machine.State.Files.Last().Name;
            restarted.FlipBit(name, 7);
            var repair = Assert.IsType<FileRepair>(restarted.Machine.BeginRepair(name, sources: 1));
            foreach (var request in repair.Run().OfType<CopyRequest>())
            {
                repair.Answer = follower.Factory.ReadCopy(TestReplica.Group, name, request.PositionBytes);
            }

            using var late = new TestReplica();
            late.Follow(_leader.Log, index - 5).CatchUp(restarted);
            late.Follow(_leader.Log).AssertEquals(Replica);
            Assert.True(late.Checkpoint());
            Assert.Equal(Replica.Names, late.Names);
        }

        static string Join(IEnumerable<string> parts) => string.Join(' ', parts);
    }

    [Fact]
    public void Large_messages_are_removed_kept_and_rewritten()
    {
        var padding = new string('x', RecordBatch.SizeBytesMax);
        foreach (var text in (string[])["a=1", "b=2", "c=3 a=4"])
        {
            Replica.Upload(new(Id, CompactedReplica.Batch(text + padding)));
        }

        _leader.Send("c=5");
        Assert.Equal("1:b=2 3:a=4 4:c=5", _leader.Compact());
        Assert.True(Replica.Checkpoint());
        using var follower = new TestReplica();
        follower.CatchUp(Replica);
        follower.AssertEquals(Replica);
        Assert.Equal(follower.Names, Replica.Names.Except(["state"]));
    }

    [Fact]
    public void Interrupted_compaction_is_discarded_and_cannot_continue()
    {
        _leader.Send("a=1 a=2");
        Replica.Trim(0, closesFile: true);
        var former = _leader.Plan().Run().OfType<byte[]>().ToArray();
        Assert.True(_leader.TryApply(former[0]));
        _leader.Rules = null;
        _leader.Run();
        Assert.DoesNotContain(former[..2], _leader.TryApply);
        Assert.True(Replica.Checkpoint());
        Assert.Equal(["7-0-0", "state"], Replica.Names);
    }

    [Fact]
    public void Trim_during_a_compaction_loses_no_later_message()
    {
        _leader.Send("a=1 a=2", "b=3");
        Replica.Trim(0, closesFile: true);
        _leader.Send("c=4");
        _leader.Rules = new() { FileAgeMs = 1000 };
        foreach (var (position, command) in _leader.Plan().Run().Index())
        {
            // The third step has found that the file must be rewritten.
            _ = position == 2 ? Replica.Trim(2) : default;
            _ = command is not null && _leader.TryApply(command);
        }

        Assert.Equal("2:b=3 3:c=4", _leader.Compact());
    }

    /// <summary>The expected values are those of <c>openssl mac SIPHASH</c>.</summary>
    [Theory]
    [InlineData("", "A3817F04BA25A8E66DF67214C7550293")]
    [InlineData("fifteen letters", "AEC359C758AC36E8F9BB9713627370F9")]
    public void Keys_are_hashed_with_SipHash(string key, string expected)
    {
        var hash = SipHash.Of(System.Text.Encoding.ASCII.GetBytes(key), (0x0706050403020100, 0x0F0E0D0C0B0A0908));
        var bytes = Convert.FromHexString(expected);
        Assert.Equal((BitConverter.ToUInt64(bytes, 0), BitConverter.ToUInt64(bytes, 8)), hash);
    }

    /// <summary>Stored data has these bytes, so never change them.</summary>
    [Fact]
    public void Commands_and_format_3_keep_their_bytes()
    {
        const string Commands =
            "0F070000000000000000000000000000000000000001000000000000007800000000000000000000010000004C000000"
            + "00020DE3B34A0040000000010000019B76DAA80000000000000003EAFFFFFFFFFFFFFFFFFFFFFFFFFFFF000000021800"
            + "AD90D5EDEE6600026101001A00AB90D5EDEE660202620232000100000001000000010000000000000000000000EA0300"
            + "00000000006DCA9793100700000000000000000000000100000000000000030000000000000000000000000000000300"
            + "00000000000003000000000000000200000000000000EA0300000000000000A8DA769B01000058000000387305B61007"
            + "000000000000000000000002000000000000000300000000000000000000000000000000000000000000000F07000000"
            + "00000000000000000300000000000000020000000000000001000000AA";
        const string State =
            "535153540300000006000000000000000068BC16D148DE08000000000001000000070000000000000000000000000000"
            + "00000000000300000000000000FFFFFFFF04000000000000000300000000000000010400000000000000000000000000"
            + "0000FFFFFFFFFFFFFF7F0200000000000000000000000000000002000000000000000000000000000000000000000000"
            + "00800000000001000000CFCED49B010000000100000000000000020000000000000000A8DA769B010000010000000000"
            + "00000000F8B4C848DE0803000000000000000000F8B4C848DE08EA030000000000005800000078000000387305B60000"
            + "0000FFFFFFFFFFFFFFFF0000000069BD3CD2";
        _leader.Send("a=1 a b=2");
        _leader.Run();
        _leader.TryApply(new CompactionCommands(Id, revision: 3).Rewrite(baseOffset: 2, [0xAA]));
        Assert.True(Replica.Checkpoint());
        Assert.Equal(Commands, string.Concat(_leader.Log.Skip(2).Select(Convert.ToHexString)));
        Assert.Equal(State, Convert.ToHexString(Replica.Disk.Peek("/queue/q1/state")));
        using var restarted = new TestReplica(Replica.Disk.Clone().Crash(new Prng(1)));
        restarted.AssertEquals(Replica);
    }
}
