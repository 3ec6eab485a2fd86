using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.TestSupport;

namespace Sampan.Regions.Machine.Tests;

public sealed class StoredFormatTests
{
    [Fact]
    public void A_snapshot_of_format_3_continues_with_stored_commands()
    {
        var lines = Read("region-3");
        var region = new TestRegion(1) { TimeTicks = 2_000 };
        using var snapshot = new MemorySnapshot(lines[0], index: 1);
        region.Machine.Install(snapshot);
        Assert.Equal(new RegionDeadlines(1_500, 0, new WriteHold(7, 9_000, true)), region.Machine.Deadlines);
        Assert.Equal("old", region.Get("a"));

        Assert.All(lines[1..], command => Assert.Equal(RegionStatus.Done, region.ApplyMove(command).Status));

        Assert.Equal(
            [("b", 6UL, 0L), ("c", 7UL, 12_000L), ("d", 8UL, 22_000L)],
            region.Read(RegionFormat.Scan([], [], 9)).Found
                .Select(found => (TestRegion.Text(found.Key), found.Revision, found.ExpiresTicks)));
    }

    [Fact]
    public void A_snapshot_of_format_4_continues_with_stored_commands()
    {
        var lines = Read("region-4");
        var region = new TestRegion(1) { TimeTicks = 2_000 };
        using var snapshot = new MemorySnapshot(lines[0], index: 1);
        region.Machine.Install(snapshot);
        Assert.Equal("NotHere", region.Get("a"));
        Assert.True(region.ApplyMove(lines[1]).Outcome?.IsMoved);

        var results = region.ApplyMove(lines[2]).Found.Select(found => TestRegion.Decode(found.Value.ToArray()));

        Assert.Equal(
            ["Done 0", "Done 5", "Done 0", "Done 0", "Aborted 0", "Done 10"],
            results.Select(result => $"{result.Status} {result.Revision}"));
        Assert.Equal(
            [("kept", 10UL, 70_000L), ("moved", 5UL, 0L)],
            region.Read(RegionFormat.Scan([], [], 9)).Found
                .Select(found => (TestRegion.Text(found.Value), found.Revision, found.ExpiresTicks)));
        Assert.Equal(0UL, region.Machine.Deadlines.OldestRow);
    }

    [Theory]
    [InlineData("region-4", false)]
    [InlineData("region-5", true)]
    public void A_stored_command_of_kind_14_leaves_format_5(string name, bool hadPresenceSteps)
    {
        var region = new TestRegion(1) { TimeTicks = 2_000 };
        using var snapshot = new MemorySnapshot(Read(name)[0], index: 1);
        region.Machine.Install(snapshot);
        Assert.Equal(hadPresenceSteps, region.Machine.Deadlines.HasPresenceSteps);

        var results = region.ApplyMove(Read("region-5")[1]).Found;

        Assert.Equal(
            "ConditionFailed ConditionFailed ConditionFailed Done Done Done Done",
            string.Join(' ', results.Select(found => TestRegion.Decode(found.Value.ToArray()).Status)));
        Assert.Equal("116", region.Get("c"));
        Assert.True(new RegionMachine(region.Id, region.Storage, hasAllKeys: false).Deadlines.HasPresenceSteps);
    }

    [Fact]
    public void A_snapshot_of_format_6_continues_with_its_shared_key()
    {
        var lines = Read("region-6");
        var region = new TestRegion(1) { TimeTicks = 2_000 };
        using var snapshot = new MemorySnapshot(lines[0], index: 1);
        region.Machine.Install(snapshot);
        Assert.Equal("NotHere", region.Get("a"));

        Assert.Equal(
            ["Queued", "", "ConditionFailed Done Done Done", ""],
            lines[1..].Select(command => string.Join(
                ' ', region.ApplyMove(command).Found.Select(one => TestRegion.Decode(one.Value.ToArray()).Status))));
        Assert.Equal("45", region.Get("a"));
        Assert.Equal((true, 0UL), (region.Machine.Deadlines.SharesKeys, region.Machine.Deadlines.OldestRow));
    }

    [Fact]
    public void A_snapshot_of_format_7_continues_with_its_range_intents()
    {
        var lines = Read("region-7-ranges");
        var region = new TestRegion(1) { TimeTicks = 2_000 };
        using var snapshot = new MemorySnapshot(lines[0], index: 1);
        region.Machine.Install(snapshot);
        Assert.True(region.Machine.Deadlines.HasRanges);

        var results = lines[1..].Select(line => TestRegion.Decode(region.ApplyMove(line).Found[0].Value.ToArray()))
            .ToArray();

        Assert.Equal(
            "NotHere Done Done Done ConditionFailed Done Done",
            string.Join(' ', results.Select(result => result.Status)));
        Assert.Equal(("3", 0L), (region.Get("f"), region.Machine.Deadlines.ViewTicks));
    }

    [Fact]
    public void A_snapshot_of_format_7_continues_with_its_refusal_and_its_messages()
    {
        var lines = Read("region-7-messages");
        var region = new TestRegion(1) { TimeTicks = 2_000 };
        using var snapshot = new MemorySnapshot(lines[0], index: 1);
        region.Machine.Install(snapshot);

        Assert.Equal(
            ["ConditionFailed NotHere Done", ""],
            lines[1..].Select(command => string.Join(
                ' ', region.ApplyMove(command).Found.Select(one => TestRegion.Decode(one.Value.ToArray()).Status))));
        Assert.Equal(
            ["2 t k 1 name=text 5", "4 t k 2  ", "5 t k 3  "],
            from found in region.Read(RegionFormat.Scan("s"u8, [], 9)).Found
            let row = Outbox.OutboxRow.TryDecode(found.Key.Span, found.Revision, found.Value).GetValueOrDefault()
            let headers = string.Concat(row.Message.Headers.Select(header => $"{header.Key}={header.Value}"))
            select $"{row.Position} {row.Message.Topic} {TestRegion.Text(row.Message.Key ?? default)} "
                + $"{TestRegion.Text(row.Message.Value ?? default)} {headers} {row.Partition}");
        Assert.True(region.Machine.Deadlines is { SharesNumbers: true, HasMessages: true });
    }

    /// <summary>A replica of an earlier release gives this result too.</summary>
    [Fact]
    public void Kind_12_cannot_carry_the_conditions_of_kind_14()
    {
        var command = Read("region-5")[1];
        command[^(RegionFormat.SplitCommand(command).Body.Length + 1)] = 12;

        Assert.Equal(RegionStatus.Invalid, new TestRegion(1, hasAllKeys: true).ApplyMove(command).Status);
    }

    private static byte[][] Read(string name) =>
    [
        .. File.ReadAllLines(Path.Combine(RepositoryRoot.Path, "tests/compatibility", name, "region.txt"))
            .Where(line => !line.StartsWith('#')).Select(Convert.FromHexString),
    ];
}
