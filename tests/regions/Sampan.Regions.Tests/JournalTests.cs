using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;
using Sampan.Regions.Storage;
using Sampan.Regions.Watches;
using Sampan.Watches;
using static Sampan.Regions.Machine.Tests.Fixture.TestRegion;

namespace Sampan.Regions.Tests;

/// <summary>Purpose: a journal lists each change of a range, or calls the whole range stale.</summary>
public sealed class JournalTests
{
    private static readonly KeyRange _watched = Range("k/", "k0");

    private readonly ChangeJournal _journal = new(id: 1);
    private readonly WatchCursor _start = new(1, 0);

    [Fact]
    public void Stale_ranges_are_cut_to_the_poll_and_a_key_is_listed_once()
    {
        _journal.Add([Key("k/a"), Key("k0"), Range("a", "k/c"), Key("k/a"), Range("k/x", end: null), Key("k")]);

        Assert.Equal("k/a..k/a\0 k/..k/c k/x..k0", Read(_start));
        Assert.Equal(string.Empty, Read(_journal.Read(_watched, _start).Cursor));
        Assert.Equal("k/..k0", Read(_start with { Journal = 2 }));
    }

    [Fact]
    public void A_waiting_poll_is_not_woken_or_overtaken_by_other_keys()
    {
        var waiter = _journal.TryBeginWait(_watched, _start)!;
        var ofKey = _journal.TryBeginWait(Key("k/"), _start)!;
        Fill("k", ChangeJournal.BytesMax);
        Assert.False(waiter.Woken.IsCompleted);

        _journal.Add([Key("k/a"), Key("k/b")]);

        Assert.True(waiter.Woken.IsCompleted);
        Assert.False(ofKey.Woken.IsCompleted);
        Assert.Equal("k/a..k/a\0 k/b..k/b\0", Read(_journal.EndWait(waiter)));
        Assert.Equal("k/..k0", Read(_start));
    }

    [Fact]
    public void Many_journals_share_the_memory_of_the_store()
    {
        Fill("a", ChangeJournal.BytesMax / 2);
        _journal.Check(journals: 32);
        Assert.Equal(string.Empty, Read(_start));

        _journal.Check(journals: 64);

        Assert.Equal("k/..k0", Read(_start));
    }

    [Fact]
    public void Many_keys_arrive_in_several_answers()
    {
        Fill("k/", 100_000);
        var counts = new List<int>();
        var answer = _journal.Read(_watched, _start);
        for (; answer.Stale.Count > 0; answer = _journal.Read(_watched, answer.Cursor))
        {
            Assert.InRange(answer.Encode().Length, 0, 36 * 1024);
            counts.Add(PollAnswer.Decode(answer.Encode()).Stale.Count);
        }

        Assert.Equal(100, counts.Sum());
    }

    [Fact]
    public void A_region_lists_a_chunk_that_returns_and_no_write_that_failed()
    {
        var (region, other) = (new TestRegion(1, hasAllKeys: true), new TestRegion(2));
        region.MoveTo(other, "k/m", end: null);
        region.Put("k/a", "before");
        region.Machine.Changed.IsOn = true;

        region.Write(WriteOperation.Put(Bytes("k/b"), default), KeyWrite.Add("k/a", 1).Operation);
        region.Put("k/c", "1");
        other.MoveTo(region, "k/m", end: null);

        _journal.Add(region.Machine.Changed.Take()!);
        Assert.Equal("k/c..k/c\0 k/m..k0", Read(_start));
    }

    [Fact]
    public void A_snapshot_ends_the_journal()
    {
        var source = new TestRegion(1, hasAllKeys: true);
        var region = new DurableRegion(new TestRegion(1).Machine);
        region.EnsureJournal(() => 1);

        using var snapshot = MemorySnapshot.Of(source.Machine);
        region.Install(snapshot);

        Assert.Null(region.Journal);
    }

    [Theory]
    [InlineData(0, 5)]
    [InlineData(20_000, int.MaxValue)]
    public void A_poll_that_is_cut_or_too_long_is_refused(int keyBytes, int keptBytes)
    {
        byte[] bytes = [.. new WatchPoll(KeyRange.From(new byte[keyBytes]), _start).Encode().Take(keptBytes)];

        var failure = Assert.Throws<RaftException>(() => WatchPoll.Read(new ByteReader(bytes)));

        Assert.Equal(RaftErrorCode.InvalidRequest, failure.Code);
    }

    private static KeyRange Key(string key) => KeyRange.Of(Bytes(key).Span);

    private void Fill(string prefix, int bytes) =>
        _journal.Add([.. Enumerable.Range(0, bytes / 1000).Select(i => Key($"{prefix}x{i}".PadRight(1000)))]);

    private string Read(WatchCursor cursor) => string.Join(
        ' ', _journal.Read(_watched, cursor).Stale.Select(range => $"{Text(range.Start)}..{Text(range.End)}"));
}
