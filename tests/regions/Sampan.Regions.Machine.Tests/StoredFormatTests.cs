using Sampan.Base;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Tests;

public sealed class StoredFormatTests
{
    [Fact]
    public void A_snapshot_of_format_3_continues_with_stored_commands()
    {
        var lines = TestRegion.ReadStored("region-3");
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
        var lines = TestRegion.ReadStored("region-4");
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
    public void A_stored_command_of_kind_14_is_recorded(string name, bool hadPresenceSteps)
    {
        var region = new TestRegion(1) { TimeTicks = 2_000 };
        using var snapshot = new MemorySnapshot(TestRegion.ReadStored(name)[0], index: 1);
        region.Machine.Install(snapshot);
        Assert.Equal(hadPresenceSteps, region.StoredState.HasPresenceSteps);

        var results = region.ApplyMove(TestRegion.ReadStored("region-5")[1]).Found;

        Assert.Equal(
            "ConditionFailed ConditionFailed ConditionFailed Done Done Done Done",
            string.Join(' ', results.Select(found => TestRegion.Decode(found.Value.ToArray()).Status)));
        Assert.Equal("116", region.Get("c"));
        Assert.True(region.StoredState.HasPresenceSteps);
    }

    [Fact]
    public void A_snapshot_of_format_6_continues_with_its_shared_key()
    {
        var lines = TestRegion.ReadStored("region-6");
        var region = new TestRegion(1) { TimeTicks = 2_000 };
        using var snapshot = new MemorySnapshot(lines[0], index: 1);
        region.Machine.Install(snapshot);
        Assert.Equal("NotHere", region.Get("a"));

        Assert.Equal(
            ["Queued", "", "ConditionFailed Done Done Done", ""],
            lines[1..].Select(command => string.Join(
                ' ', region.ApplyMove(command).Found.Select(one => TestRegion.Decode(one.Value.ToArray()).Status))));
        Assert.Equal("45", region.Get("a"));
        Assert.Equal((true, 0UL), (region.StoredState.SharesKeys, region.Machine.Deadlines.OldestRow));
    }

    [Fact]
    public void A_snapshot_of_format_7_continues_with_its_range_intents()
    {
        var lines = TestRegion.ReadStored("region-7-ranges");
        var region = new TestRegion(1) { TimeTicks = 2_000 };
        using var snapshot = new MemorySnapshot(lines[0], index: 1);
        region.Machine.Install(snapshot);
        Assert.True(region.StoredState.HasRanges);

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
        var lines = TestRegion.ReadStored("region-7-messages");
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
        Assert.True(region.StoredState is { SharesNumbers: true, HasMessages: true });
    }

    /// <summary>A replica of version 0.4 begins in this way, and would otherwise give steps other results.</summary>
    [Fact]
    public void A_new_region_shares_keys_and_numbers_only_after_their_commands()
    {
        var region = new TestRegion(1, hasAllKeys: true);
        Assert.True(region.StoredState is { SharesKeys: false, SharesNumbers: false });

        Assert.Equal(RegionStatus.Done, region.ApplyMove(TestRegion.ShareKeys).Status);
        Assert.True(region.StoredState is { SharesKeys: true, SharesNumbers: false });

        var other = new TestRegion(1, hasAllKeys: true);
        Assert.Equal(TestRegion.ReadStored("region-7-messages")[^1], RegionFormat.ShareNumbers());
        other.Apply(RegionFormat.ShareNumbers());
        Assert.True(other.StoredState is { SharesKeys: true, SharesNumbers: true });
    }

    /// <summary>Version 0.4 must read it after a rollback, and in a snapshot.</summary>
    [Fact]
    public void A_state_is_written_as_version_0_4_writes_format_7()
    {
        var stored = new ByteReader(TestRegion.ReadStored("region-7-messages")[0]).Bytes().ToArray();

        Assert.Equal(stored, RegionState.Decode(stored).Encode());
    }

    /// <summary>A replica of version 0.4 gives this result too.</summary>
    [Fact]
    public void Kind_12_cannot_carry_the_conditions_of_kind_14()
    {
        var command = TestRegion.ReadStored("region-5")[1];
        command[^(RegionFormat.SplitCommand(command).Body.Length + 1)] = 12;

        Assert.Equal(RegionStatus.Invalid, new TestRegion(1, hasAllKeys: true).ApplyMove(command).Status);
    }
}
