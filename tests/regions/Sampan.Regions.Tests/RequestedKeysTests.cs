using Sampan.Base;
using Sampan.Placement;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Tests;

public sealed class RequestedKeysTests
{
    [Fact]
    public void A_batch_needs_the_rights_for_each_key_and_a_backup_needs_root()
    {
        var (writes, gets) = (BatchFormat.Begin(isWrite: true, 0), BatchFormat.Begin(isWrite: false, 0));
        foreach (var key in (Bytes[])["a", "b"])
        {
            (WriteOperation.Put(key.Memory, default) with { LifeMilliseconds = 1 }).WriteTo(writes);
            gets.Bytes(key.Span);
        }

        Assert.Equal("a b", KeysOf(BatchFormat.End(writes, isWrite: true, 2), isCommand: true));
        Assert.Equal("a b", KeysOf(BatchFormat.End(gets, isWrite: false, 2), isCommand: false));
        Assert.Null(KeysOf(BatchFormat.End(gets, isWrite: false, 1), isCommand: false));
        Assert.Null(KeysOf(RegionBackups.EncodeScan(1, KeyRange.All), isCommand: false));
        Assert.Null(KeysOf(RegionBackups.Encode(BackupStep.Hold, 1), isCommand: true));
    }

    [Fact]
    public void A_step_needs_the_rights_for_its_home_and_only_members_ask_or_end_reservations()
    {
        Assert.Equal("a h", WrittenBy(TransactionStepKind.Prepare));
        Assert.Equal("a", WrittenBy(TransactionStepKind.Prepare, changesHome: false));
        Assert.NotNull(WrittenBy(TransactionStepKind.Resolve));
        Assert.Null(WrittenBy(TransactionStepKind.Resolve, id: 0));
        Assert.Null(WrittenBy(TransactionStepKind.Ask));

        static string? WrittenBy(TransactionStepKind kind, ulong id = 1, bool changesHome = true)
        {
            var step = new TransactionStep(kind, id)
            {
                Home = "h"u8.ToArray(),
                ChangesHome = changesHome,
                Keys = ["k"u8.ToArray()],
                Operations = [WriteOperation.Delete("a"u8.ToArray()), WriteOperation.Check("b"u8.ToArray())],
            };
            return KeysOf(TransactionStep.CommandOf(step.Encode().Span), isCommand: true);
        }
    }

    [Fact]
    public void A_check_a_snapshot_and_its_pages_need_the_right_to_read_the_whole_range()
    {
        var range = KeyRange.Between("a"u8.ToArray(), "m"u8.ToArray());
        WriteOperation[] reads =
            [WriteOperation.CheckRange(range, 0, new byte[32]), WriteOperation.FreezeRange(range, snapshot: 1)];
        var steps = reads.Select(read => new TransactionStep(TransactionStepKind.Write, 0) { Operations = [read] });

        Assert.All(steps, step => AssertReads(TransactionStep.CommandOf(step.Encode().Span, step.Command), true));
        AssertReads(ViewFormat.EncodeScan(1, range, RegionQueryKind.Scan, 10), isCommand: false);

        static void AssertReads(ReadOnlyMemory<byte> request, bool isCommand)
        {
            var (keys, isWrite) = Assert.Single(RequestedKeys.Of(RegionNumber.ToGroup(1), request, isCommand) ?? []);
            Assert.Equal("a m False", $"{new Bytes(keys.Start)} {new Bytes(keys.End)} {isWrite}");
        }
    }

    private static string? KeysOf(ReadOnlyMemory<byte> request, bool isCommand) =>
        RequestedKeys.Of(RegionNumber.ToGroup(1), request, isCommand) is { } all
            ? string.Join(' ', all.Where(one => one.IsWrite == isCommand).Select(one => new Bytes(one.Keys.Start)))
            : null;
}
