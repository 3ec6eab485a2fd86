using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Machine.Rescue;
using Sampan.Regions.Protocol;
using Sampan.Regions.Transactions;

namespace Sampan.Regions.Tests;

/// <summary>Purpose: an administrator learns of each write that is stuck, or that a rescue may leave in part.</summary>
public sealed class RescuedWriteTests
{
    private readonly PlacementState _state = new();
    private readonly List<string> _log = [];

    private string Decisions => string
        .Join("; ", _state.Decisions.Select(one => one.Text).Order(StringComparer.Ordinal))
        .Replace("assume that the write of ", string.Empty, StringComparison.Ordinal);

    [Theory]
    [InlineData("+++", false, "")]
    [InlineData("c++", false, "a, x is committed; b, i is aborted")]
    [InlineData("-++", false, "a, x is aborted; b, i is aborted")]
    [InlineData("+c+", false, "b, i is aborted")]
    [InlineData("++-", false, "a, x is committed")]
    [InlineData("+++", true, "a, x is committed; b, i is aborted")]
    public async Task Writes_with_a_rescued_key_are_listed_once(string regions, bool isRecovery, string expected)
    {
        var three = new ThreeRegions();
        Crash(three, TransactionStepKind.Resolve, "a", "x");
        Crash(three, TransactionStepKind.Decide, "b", "i");

        await ListAsync(three, regions, isRecovery);
        await ListAsync(three, regions, isRecovery);

        Assert.Equal(expected, Decisions);
        Assert.Equal(_state.Decisions.Count, _log.Count);
    }

    [Fact]
    public async Task Only_the_log_lists_very_many_writes()
    {
        var three = new ThreeRegions();
        for (var i = 0; i < 210; i++)
        {
            Crash(three, TransactionStepKind.Decide, "a", $"x{i}");
        }

        await ListAsync(three, "-++");

        Assert.Equal((200, 210), (_state.Decisions.Count, _log.Count));
        Assert.Contains("only the log lists", _state.Decisions[^1].Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_committed_change_that_a_copy_omits_is_listed_as_lost()
    {
        var three = new ThreeRegions();
        Crash(three, TransactionStepKind.Resolve, "a", "x");
        Crash(three, TransactionStepKind.Resolve, "b", "y", valueBytes: 100_000);
        var writes = await ListAsync(three, "++c");
        var copy = new OpenMove(TestRegions.Id(1), 1000, KeyRange.From("p"u8.ToArray()));

        await writes.ListOmittedAsync(await ReadAsync(
            three, TestRegions.Id(2), RegionFormat.CopyChunk(copy, new ChunkSearch { BytesMax = 100_000 })));

        Assert.Equal("a, x is committed; b, y is committed; y is lost", Decisions);
    }

    [Fact]
    public void A_write_is_a_warning_while_its_home_has_not_answered_for_ten_seconds()
    {
        var three = new ThreeRegions();
        Crash(three, TransactionStepKind.Decide, "a", "x");
        three.Regions.DelayStep = _ => new TaskCompletionSource().Task;

        three.Pass(seconds: 9);
        Assert.Null(three.Abandoned.Warning);
        three.Pass(seconds: 3);
        Assert.StartsWith("1 write has blocked keys", three.Abandoned.Warning, StringComparison.Ordinal);
        three.Regions.DelayStep = _ => Task.CompletedTask;
        three.Pass(seconds: 10);
        Assert.Null(three.Abandoned.Warning);
    }

    private static void Crash(ThreeRegions three, TransactionStepKind step, string home, string key, int valueBytes = 1)
    {
        three.Delay(step);
        _ = three.NewStore().WriteAsync(KeyWrite.Put(home, "1"), KeyWrite.Put(key, new byte[valueBytes])).AsTask();
    }

    private static async Task<ReadOnlyMemory<byte>> ReadAsync(ThreeRegions three, GroupId region, byte[] query) =>
        (await three.Regions.Open(region).ReadAsync(query, ReadConsistency.Local, CancellationToken.None)).Answer;

    // A region has its majority (+), only a copy (c), or no replica (-).
    private async Task<RescuedWrites> ListAsync(ThreeRegions three, string regions, bool isRecovery = false)
    {
        RangeClaim[] claims =
        [
            .. from i in Enumerable.Range(0, 3)
               where regions[i] != '-'
               select new RangeClaim(TestRegions.Id(i), three.Regions.ReportOf(i), default, regions[i] == 'c'),
        ];
        var writes = new RescuedWrites(
            claims, isRecovery, _state, _log.Add, decision => Task.FromResult(decision.Apply(_state, default)));
        await writes.ListAsync(async (claim, query) =>
            Assert.IsType<RegionResult>(RegionResult.TryDecode(await ReadAsync(three, claim.Region, query))));
        return writes;
    }
}
