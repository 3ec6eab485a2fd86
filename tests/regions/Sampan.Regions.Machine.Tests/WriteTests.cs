using Sampan.Engine;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;
using static Sampan.Regions.Machine.Tests.Fixture.TestRegion;
using static Sampan.Regions.Protocol.WriteOperation;

namespace Sampan.Regions.Machine.Tests;

public sealed class WriteTests
{
    private readonly TestRegion _region = new(1, hasAllKeys: true);

    [Fact]
    public void Operations_change_keys_and_return_previous_values_on_request()
    {
        Assert.Equal(1UL, _region.Put("a", "1").Revision);
        var result = _region.Write(
            Put(Bytes("a"), Bytes("2")).ReturnPrevious(),
            Append(Bytes("a"), Bytes("3")),
            Append(Bytes("b"), Bytes("x")),
            Add(Bytes("n"), 5),
            Add(Bytes("n"), -7).ReturnPrevious());
        Assert.Equal(RegionStatus.Done, result.Status);
        Assert.Equal(2UL, result.Revision);
        Assert.Equal(["1", "", "", "", "5"], result.Found.Select(found => Text(found.Value)));
        Assert.Equal([1UL, 2, 0, 0, 2], result.Found.Select(found => found.Revision));
        Assert.Equal(("23", "x", "-2"), (_region.Get("a"), _region.Get("b"), _region.Get("n")));

        _region.Write(Delete(Bytes("a")), Delete(Bytes("absent")));
        Assert.Null(_region.Get("a"));
    }

    /// <summary>Each operation sees the effects of the one before it, in one write and in one batch (R42).</summary>
    [Fact]
    public void Conditions_see_what_came_before_them()
    {
        var results = _region.ApplyAll(
            _region.Next(Put(Bytes("a"), Bytes("1")).IfAbsent()),
            _region.Next(Put(Bytes("a"), Bytes("2")).IfAbsent()),
            _region.Next(Put(Bytes("a"), Bytes("3")).IfValue(Bytes("1")), Append(Bytes("a"), Bytes("4")).IfRevision(2)),
            _region.Next(DeleteRange(Bytes("a"), Bytes("b"))),
            _region.Next(Put(Bytes("a"), Bytes("5")).IfAbsent()));
        Assert.Equal(
            [
                RegionStatus.Done, RegionStatus.ConditionFailed, RegionStatus.Done, RegionStatus.Done,
                RegionStatus.Done,
            ],
            results.Select(result => Decode(result).Status));
        Assert.Equal(1, Decode(results[3]).Found[0].Deleted);
        Assert.Equal("5", _region.Get("a"));
    }

    [Fact]
    public void Write_takes_effect_as_a_whole_or_not_at_all()
    {
        _region.Put("a", "1");
        _region.Put("b", "1");
        var failed = _region.Write(
            Put(Bytes("a"), Bytes("2")),
            Put(Bytes("a"), Bytes("3")),
            DeleteRange(Bytes("b"), default),
            Put(Bytes("c"), Bytes("2")),
            Put(Bytes("a"), Bytes("4")).IfRevision(1).ReturnPrevious());
        Assert.Equal(RegionStatus.ConditionFailed, failed.Status);
        Assert.Equal(4, failed.Failed);
        Assert.Equal((3UL, "3"), (failed.Found[0].Revision, Text(failed.Found[0].Value)));
        Assert.Equal(("1", "1", null), (_region.Get("a"), _region.Get("b"), _region.Get("c")));
        Assert.Equal(2UL, _region.Machine.Report.Revision);
    }

    [Fact]
    public void Range_is_deleted_up_to_a_thousand_keys_in_order()
    {
        for (var i = 0; i < 3; i++)
        {
            var from = i * 400;
            _region.Write([.. Enumerable.Range(from, 400).Select(n => Put(Bytes($"k{n:0000}"), Bytes("x")))]);
        }

        var result = _region.Write(
            Put(Bytes("k0000a"), Bytes("x")), DeleteRange(Bytes("k0001"), default), DeleteRange(Bytes("k"), default));
        Assert.Equal([0, 1000, 0], result.Found.Select(found => found.Deleted));
        var left = _region.Read(RegionFormat.Scan(default, default, 1000)).Found;
        Assert.Equal(["k0000", "k0000a", "k1001"], left.Take(3).Select(found => Text(found.Key)));
        Assert.Equal(201, left.Count);
    }

    [Theory]
    [InlineData("x", 1)]
    [InlineData("", 1)]
    [InlineData("1.5", 1)]
    [InlineData("9223372036854775807", 1)]
    [InlineData("-9223372036854775808", -1)]
    public void Numbers_that_cannot_be_added_are_refused(string value, long number)
    {
        _region.Put("n", value);
        Assert.Equal(RegionStatus.NotANumber, _region.Write(Add(Bytes("n"), number)).Status);
        Assert.Equal(value, _region.Get("n"));
    }

    [Fact]
    public void Limits_refuse_a_write()
    {
        var value = new byte[RegionLimits.ValueBytesMax];
        Assert.Equal(RegionStatus.Done, _region.Write(Put(Bytes("a"), value)).Status);
        Assert.Equal(RegionStatus.TooLarge, _region.Write(Append(Bytes("a"), Bytes("x"))).Status);
        Assert.Equal(RegionStatus.Done, _region.Write(Put(new byte[4096], default)).Status);
        Assert.Equal(RegionStatus.TooLarge, _region.Write(Put(new byte[4097], default)).Status);
        var puts = Enumerable.Repeat(Put(Bytes("b"), value), 5).ToArray();
        Assert.Equal(RegionStatus.TooLarge, _region.Write(puts).Status);
        Assert.Null(_region.Get("b"));
        var deletions = Enumerable.Repeat(Delete(Bytes("a")), 1025).ToArray();
        Assert.Equal(RegionStatus.TooLarge, _region.Write(deletions).Status);
    }

    /// <summary>A client's command never stops a region (O17).</summary>
    [Fact]
    public void Damaged_commands_have_a_result()
    {
        var whole = _region.Next(Put(Bytes("a"), Bytes("1")).IfValue(Bytes("0")), Add(Bytes("n"), 1)).ToArray();
        for (var length = 0; length < whole.Length; length++)
        {
            var result = new TestRegion(1, hasAllKeys: true).Apply(whole.AsMemory(0, length));
            Assert.Equal(RegionStatus.Invalid, Decode(result).Status);
        }

        var prng = new Base.Prng(3);
        for (var i = 0; i < 5000; i++)
        {
            var bytes = _region.Next(Put(Bytes("a"), Bytes("1")).IfValue(Bytes("0")), Add(Bytes("n"), 1)).ToArray();
            bytes[prng.NextBetween(28, bytes.Length - 1)] = (byte)prng.Next();
            bytes[27] = (byte)prng.NextBetween(0, 5);
            Assert.NotEmpty(_region.Apply(bytes));
        }
    }

    /// <summary>Another store may know the command, so the replicas would differ.</summary>
    [Theory]
    [InlineData(1, 99)]
    [InlineData(2, 1)]
    public void Command_of_a_later_version_stops_the_region(byte version, byte kind)
    {
        var command = Sampan.Sessions.RequestFormat.EncodeCommand([version, kind], []);
        Assert.False(RegionFormat.IsKnown(command));
        Assert.Throws<InvalidDataException>(() => _region.Apply(command));
        Assert.True(RegionFormat.IsKnown(_region.Next(Delete(Bytes("a"))).Span));
    }

    [Fact]
    public void Records_of_a_later_format_are_refused()
    {
        var key = new RegionKeys(_region.Id).State;
        Assert.True(_region.Storage.TryRead(key, out var state));
        var batch = new StorageBatch();
        batch.Put(key, [8, .. state.Span[1..]]);
        _region.Storage.Write(batch);
        var refusal = Assert.Throws<InvalidDataException>(
            () => new RegionMachine(_region.Id, _region.Storage, hasAllKeys: true));
        Assert.EndsWith("reads format 7: update this store", refusal.Message, StringComparison.Ordinal);
    }
}
