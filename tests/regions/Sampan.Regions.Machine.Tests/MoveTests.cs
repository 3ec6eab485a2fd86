using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;
using static Sampan.Regions.Machine.Tests.Fixture.TestRegion;
using static Sampan.Regions.Protocol.WriteOperation;

namespace Sampan.Regions.Machine.Tests;

public sealed class MoveTests
{
    private readonly TestRegion _source = new(1, hasAllKeys: true);
    private readonly TestRegion _target = new(2);

    public MoveTests()
    {
        _source.Put("a", "1");
        _source.Put("p", "2");
    }

    [Fact]
    public void Chunk_moves_with_its_keys_and_revisions()
    {
        _source.MoveTo(_target, "m", end: null);
        Assert.Equal(("1", "NotHere"), (_source.Get("a"), _source.Get("p")));
        Assert.Equal(("NotHere", "2"), (_target.Get("a"), _target.Get("p")));
        Assert.Equal((2UL, 2UL), (_source.Machine.Report.Version, _target.Machine.Report.Version));
        Assert.Equal(RegionStatus.Done, _target.Write(Put(Bytes("p"), Bytes("3")).IfRevision(2)).Status);
        Assert.Equal(3UL, _target.Machine.Report.Revision);
        Assert.Equal(_target.Id, _source.Put("p", "x").Region!.Value.LastTarget);
    }

    [Fact]
    public void Chunk_of_an_open_move_is_neither_read_nor_written()
    {
        _source.Prepare(_target, "m", end: null);
        Assert.Equal("NotHere", _source.Get("p"));
        var write = _source.Put("p", "x");
        Assert.Equal(RegionStatus.NotHere, write.Status);
        Assert.Equal(_target.Id, write.Region!.Value.Move!.Value.Target);
        Assert.Equal(RegionStatus.NotHere, _source.Write(DeleteRange(Bytes("a"), Bytes("n"))).Status);
        Assert.Equal(RegionStatus.Done, _source.Write(DeleteRange(Bytes("b"), Bytes("m"))).Status);
        var page = _source.Read(RegionFormat.Scan(Bytes("a").Span, default, 10));
        Assert.Equal(["a"], page.Found.Select(found => Text(found.Key)));
        Assert.Equal("m", Text(page.Next!.Value));
        Assert.Equal(RegionStatus.NotHere, _source.Read(RegionFormat.ScanBack(default, default, 10)).Status);
        page = _source.Read(RegionFormat.ScanBack(default, Bytes("m").Span, 10));
        Assert.Equal(["a"], page.Found.Select(found => Text(found.Key)));
        Assert.Null(page.Next);
    }

    [Fact]
    public void Descending_scan_ends_before_the_chunk_of_an_open_move()
    {
        _source.Prepare(_target, string.Empty, "m");
        var page = _source.Read(RegionFormat.ScanBack(default, default, 10));
        Assert.Equal(["p"], page.Found.Select(found => Text(found.Key)));
        Assert.Equal("m", Text(page.Next!.Value));
        Assert.Equal(RegionStatus.NotHere, _source.Read(RegionFormat.ScanBack(default, Bytes("m").Span, 10)).Status);
    }

    /// <summary>The range is checked when the command is applied, not when it arrives (O13).</summary>
    [Fact]
    public void Write_after_the_begin_of_a_move_in_one_batch_is_refused()
    {
        var move = new OpenMove(_target.Id, 1, Range("m", null));
        var results = _source.ApplyAll(RegionFormat.PrepareMove(move), _source.Next(Put(Bytes("p"), Bytes("x"))));
        Assert.Equal(RegionStatus.NotHere, Decode(results[1]).Status);
    }

    /// <summary>Its caller has sent it to another region (O15).</summary>
    [Fact]
    public void Refused_write_never_takes_effect_even_if_the_keys_return()
    {
        _source.Prepare(_target, "m", end: null);
        var late = _source.Next(Append(Bytes("p"), Bytes("x")));
        Assert.Equal(RegionStatus.NotHere, Decode(_source.Apply(late)).Status);
        var aborted = _target.ApplyMove(RegionFormat.AbortMove(_source.Id, 1)).Outcome!.Value;
        _source.ApplyMove(RegionFormat.FinishMove(aborted));
        Assert.Equal(RegionStatus.NotHere, Decode(_source.Apply(late)).Status);
        Assert.Equal("2", _source.Get("p"));
    }

    [Theory]
    [InlineData("b", "c", 1UL, 2UL, nameof(RegionStatus.Unchanged))] // not at an end
    [InlineData("m", null, 2UL, 2UL, nameof(RegionStatus.Unchanged))] // another version
    [InlineData("m", null, 1UL, 1UL, nameof(RegionStatus.Invalid))] // to itself
    [InlineData("m", "m", 1UL, 2UL, nameof(RegionStatus.Invalid))] // without keys
    [InlineData("", "c", 1UL, 2UL, nameof(RegionStatus.Done))]
    [InlineData("", null, 1UL, 2UL, nameof(RegionStatus.Done))]
    public void Move_begins_only_at_an_end_and_with_the_present_version(
        string start, string? end, ulong version, ulong target, string expected)
    {
        var move = new OpenMove(new GroupId(target), version, Range(start, end));
        Assert.Equal(expected, _source.ApplyMove(RegionFormat.PrepareMove(move)).Status.ToString());
        Assert.Equal(expected == nameof(RegionStatus.Done), _source.Machine.Report.Move is not null);
    }

    [Fact]
    public void Second_move_waits_for_the_end_of_the_first()
    {
        _source.Prepare(_target, "m", end: null);
        Assert.Equal(RegionStatus.Unchanged, _source.Prepare(new TestRegion(3), "", "b").Status);
        Assert.Equal(_target.Id, _source.Machine.Report.Move!.Value.Target);
    }

    [Fact]
    public void Late_ingest_finds_the_aborted_outcome()
    {
        _source.Prepare(_target, "m", end: null);
        var late = _source.IngestEntry();
        var aborted = _target.ApplyMove(RegionFormat.AbortMove(_source.Id, 1)).Outcome!.Value;
        var result = _target.ApplyMove(late);
        Assert.Equal((RegionStatus.Unchanged, aborted), (result.Status, result.Outcome!.Value));
        Assert.Null(_target.Machine.Report.Range);

        _source.ApplyMove(RegionFormat.FinishMove(aborted));
        Assert.Equal((2UL, "2"), (_source.Machine.Report.Version, _source.Get("p")));
        Assert.False(_target.ApplyMove(late).Outcome!.Value.IsMoved);
    }

    [Fact]
    public void Late_abortion_finds_the_moved_outcome()
    {
        _source.Prepare(_target, "m", end: null);
        var moved = _target.ApplyMove(_source.IngestEntry()).Outcome;
        var late = _target.ApplyMove(RegionFormat.AbortMove(_source.Id, 1));
        Assert.Equal((RegionStatus.Unchanged, moved), (late.Status, late.Outcome));
        Assert.Equal("2", _target.Get("p"));
    }

    /// <summary>An outcome counts for its move, not for the source region.</summary>
    [Fact]
    public void Outcome_of_an_earlier_move_does_not_end_a_later_one()
    {
        _source.Prepare(_target, "m", end: null);
        var aborted = _target.ApplyMove(RegionFormat.AbortMove(_source.Id, 1)).Outcome!.Value;
        _source.ApplyMove(RegionFormat.FinishMove(aborted));
        _source.Prepare(_target, "m", end: null);
        Assert.Equal(RegionStatus.Unchanged, _source.ApplyMove(RegionFormat.FinishMove(aborted)).Status);
        Assert.NotNull(_source.Machine.Report.Move);
        Assert.True(_target.ApplyMove(_source.IngestEntry()).Outcome!.Value.IsMoved);
        Assert.Equal(2UL, _target.ApplyMove(RegionFormat.AbortMove(_source.Id, 1)).Outcome!.Value.Move);
    }

    [Fact]
    public void Region_with_an_open_move_or_a_distant_range_aborts()
    {
        var third = new TestRegion(3);
        _source.MoveTo(_target, "m", end: null);
        _target.MoveTo(third, "x", end: null);
        _source.Prepare(third, "k", "m");
        Assert.False(third.ApplyMove(_source.IngestEntry()).Outcome!.Value.IsMoved);

        var other = new TestRegion(4);
        _target.Prepare(other, "m", "n");
        third.Prepare(_target, "x", end: null);
        Assert.False(_target.ApplyMove(third.IngestEntry()).Outcome!.Value.IsMoved);
    }

    /// <summary>An agent that paused after its own move began reads the chunk of a later one (I-19).</summary>
    [Fact]
    public void Only_the_target_region_decides_about_a_chunk()
    {
        var third = new TestRegion(3);
        _source.Prepare(_target, "m", end: null);

        var refused = third.ApplyMove(_source.IngestEntry());

        Assert.Equal(RegionStatus.Invalid, refused.Status);
        Assert.Null(refused.Outcome);
        Assert.Null(third.Machine.Report.Range);
        Assert.True(_target.ApplyMove(_source.IngestEntry()).Outcome!.Value.IsMoved);
    }

    [Fact]
    public void Chunks_join_a_range_at_both_ends()
    {
        _source.MoveTo(_target, "m", end: null);
        _source.MoveTo(_target, "k", "m");
        Assert.Equal("k", Text(_target.Machine.Report.Range!.Value.Start));
        _target.MoveTo(_source, "k", "p");
        Assert.Equal("p", Text(_source.Machine.Report.Range!.Value.End));
        _target.MoveTo(_source, "p", end: null);
        Assert.Null(_target.Machine.Report.Range);
        Assert.Equal(("1", "2"), (_source.Get("a"), _source.Get("p")));
        Assert.True(_source.Machine.Report.Range!.Value.IsUnbounded);
    }

    /// <summary>Keys of an earlier ownership do not appear again (O11).</summary>
    [Fact]
    public void Range_that_returns_has_no_old_keys()
    {
        _source.MoveTo(_target, "m", end: null);
        _target.Write(Delete(Bytes("p")));
        _target.MoveTo(_source, "m", end: null);
        Assert.Null(_source.Get("p"));
    }

    [Fact]
    public void Damaged_contents_change_nothing()
    {
        _source.Prepare(_target, "m", end: null);
        var entry = _source.IngestEntry().ToArray();
        var prng = new Prng(1);
        for (var i = 28; i < entry.Length; i++)
        {
            var damaged = entry.ToArray();
            damaged[i] ^= (byte)(1 << prng.NextBelow(8));
            Assert.Equal(RegionStatus.Invalid, _target.ApplyMove(damaged).Status);
        }

        Assert.True(_target.ApplyMove(entry).Outcome!.Value.IsMoved);
    }
}
