using Sampan.Base;
using Sampan.Json;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Protocol;
using Sampan.Sessions;
using Sampan.Testing.Regions;
using static Sampan.Regions.Machine.Tests.Fixture.TestRegion;
using static Sampan.Regions.Protocol.WriteOperation;

namespace Sampan.Regions.Machine.Tests;

public sealed class SessionTests
{
    private readonly TestRegion _region = new(1, hasAllKeys: true);

    [Fact]
    public void Repeated_write_returns_its_result_and_changes_nothing()
    {
        var command = _region.At(1, 1, Append(Bytes("a"), Bytes("x")));
        var first = _region.Apply(command);
        Assert.Equal(first, _region.Apply(command));
        Assert.Equal(first, _region.ApplyAll(command, command)[1]);
        Assert.Equal("x", _region.Get("a"));
        Assert.Equal(first, ResultOf(1));
    }

    [Fact]
    public void Write_that_a_snapshot_contains_is_not_applied_again()
    {
        var lagging = new TestRegion(1, hasAllKeys: true);
        var command = _region.At(1, 1, Append(Bytes("a"), Bytes("x")));
        var first = _region.Apply(command);
        lagging.Machine.Install(MemorySnapshot.Of(_region.Machine));
        Assert.Equal(first, lagging.Apply(command));
        Assert.Equal("x", lagging.Get("a"));
    }

    [Fact]
    public void Answered_write_is_forgotten_and_never_applied_again()
    {
        var command = _region.At(1, 1, Append(Bytes("a"), Bytes("x")));
        _region.Apply(command);
        _region.Apply(_region.At(2, 2, Append(Bytes("a"), Bytes("y"))));
        Assert.Equal([(byte)ResultKind.Forgotten], _region.Apply(command));
        Assert.Equal("xy", _region.Get("a"));
        Assert.Equal([(byte)ResultKind.Forgotten], ResultOf(1));
        Assert.Equal([(byte)ResultKind.NotApplied], ResultOf(3));
    }

    [Fact]
    public void Result_is_replaced_only_by_a_command_that_follows_its_answer()
    {
        _region.Apply(_region.At(1, 1, Append(Bytes("a"), Bytes("x"))));
        var last = _region.At(RegionLimits.OpenMax, 1, Append(Bytes("a"), Bytes("y")));
        var early = RegionLimits.OpenMax + 1;
        Assert.Equal(RegionStatus.Done, Decode(_region.Apply(last)).Status);
        Assert.Equal(
            RegionStatus.TooManyOpen,
            Decode(_region.Apply(_region.At((ulong)early, 1, Append(Bytes("a"), Bytes("z"))))).Status);
        Assert.Equal("xy", _region.Get("a"));
        var later = _region.Apply(_region.At((ulong)early, 2, Append(Bytes("a"), Bytes("z"))));
        Assert.Equal(RegionStatus.Done, Decode(later).Status);
        Assert.Equal("xyz", _region.Get("a"));
    }

    [Fact]
    public void Results_of_puts_need_no_records_unless_they_arrive_in_much_disorder()
    {
        _region.ApplyAll([.. Enumerable.Range(1, 500).Select(number => PutAt(number))]);
        Assert.Equal(0, ResultBytes());
        _region.ApplyAll([.. Enumerable.Range(501, 500).Reverse().Select(number => PutAt(number))]);
        Assert.NotEqual(0, ResultBytes());
        Assert.InRange(_region.Storage.EstimateBytes(new RegionKeys(_region.Id).AllSessions), 32, 1000);
        Assert.All(Enumerable.Range(1, 1000), number => Assert.Equal(
            (ulong)(number <= 500 ? number : 1501 - number), Decode(_region.Apply(PutAt(number))).Revision));

        ReadOnlyMemory<byte> PutAt(int number) => _region.At((ulong)number, 1, Put(Bytes("a"), Bytes("x")));
    }

    /// <summary>
    /// Commands of three sessions arrive in any order and several times. One replica applies them in batches, and
    /// another one by one.
    /// </summary>
    [Theory]
    [InlineData(1UL, 3)]
    [InlineData(2UL, 20)]
    [InlineData(3UL, 200)]
    public void Each_command_has_one_result_in_any_order_and_any_batches(ulong seed, int open)
    {
        var (random, single) = (new Prng(seed), new TestRegion(1, hasAllKeys: true));
        ulong[] sessions = [_region.Session, Open(), Open()];
        var known = new Dictionary<(ulong Session, ulong Sequence), byte[]>();
        for (var unanswered = 1UL; unanswered < 300; unanswered += random.NextBelow(4UL))
        {
            var positions = Enumerable.Range(0, random.NextBetween(1, 40)).Select(_ => new SessionPosition(
                sessions[random.NextBelow(3)], unanswered + random.NextBelow((ulong)open), unanswered)).ToArray();
            var commands = Array.ConvertAll(positions, CommandAt);
            var results = _region.ApplyAll(commands);
            Assert.Equal(results, Array.ConvertAll(commands, single.Apply));
            foreach (var (position, result) in positions.Zip(results))
            {
                known.TryAdd((position.Session, position.Sequence), result);
                Assert.Equal(known[(position.Session, position.Sequence)], result);
                Assert.Equal(result, _region.Answer(RequestFormat.EncodeResultQuery(position)));
            }
        }

        var done = known.Values.Count(result => Decode(result).Status == RegionStatus.Done);
        Assert.InRange(done, known.Count / 2, known.Count - 1);
        Assert.Equal((ulong)done, _region.Machine.Report.Revision);
        Assert.Equal(MemorySnapshot.Of(single.Machine).Bytes, MemorySnapshot.Of(_region.Machine).Bytes);

        ulong Open()
        {
            single.Apply(RequestFormat.EncodeOpen());
            return RequestFormat.ReadOpened(_region.Apply(RequestFormat.EncodeOpen()));
        }

        static ReadOnlyMemory<byte> CommandAt(SessionPosition position)
        {
            var put = Put(Bytes($"{position.Sequence % 7}"), Bytes($"{position.Session}/{position.Sequence}"));
            var command = (position.Sequence % 8) switch
            {
                0 => RegionFormat.Write(put.ReturnPrevious()),
                1 => RegionFormat.Write(put, put.IfAbsent()),
                _ => RegionFormat.Write(put),
            };
            RequestFormat.Place(command, position);
            return command;
        }
    }

    /// <summary>
    /// Format 2 with a session, in which commands 1, 2 and 4 have put the key "a". Never change these bytes.
    /// </summary>
    [Fact]
    public void Stored_session_of_format_2_has_its_results()
    {
        const string Snapshot =
            "3300000002000000000000000001000000000000000000000002000000000100000000000000030000000000000000000000"
            + "0000000000090000000100000000000000015000000000000000000000000100000000000000040000000000000000000000"
            + "0000000001000000000000000100000000000000020000000000000004000000000000000300000000000000010000000000"
            + "000002000000046109000000030000000000000078";
        _region.Machine.Install(new MemorySnapshot(Convert.FromHexString(Snapshot), index: 1));
        Assert.Equal([1UL, 2, 3], ((ulong[])[1, 2, 4]).Select(number => Decode(ResultOf(number)).Revision));
        Assert.Equal([(byte)ResultKind.NotApplied], ResultOf(3));
        Assert.Equal("x", _region.Get("a"));
    }

    [Fact]
    public void Large_result_is_deleted_when_it_is_answered()
    {
        var large = Put(Bytes("a"), new byte[100_000]).ReturnPrevious();
        _region.Apply(_region.At(1, 1, large));
        _region.Apply(_region.At(2, 1, large));
        _region.Apply(_region.At(3, 1, large));
        Assert.InRange(ResultBytes(), 200_000, 210_000);
        _region.Apply(_region.At(4, 3, Delete(Bytes("a"))));
        Assert.InRange(ResultBytes(), 100_000, 110_000);
        Assert.Equal(100_000, Decode(_region.Apply(_region.At(3, 1, large))).Found[0].Value.Length);
        _region.Apply(_region.At(5, ulong.MaxValue, Delete(Bytes("a"))));
        Assert.InRange(ResultBytes(), 0, 1000);
    }

    [Fact]
    public void Session_ends_after_an_hour_without_commands()
    {
        _region.Apply(_region.At(1, 1, Append(Bytes("a"), Bytes("x"))));
        _region.TimeTicks += SessionTable.Lifetime.Ticks;
        Assert.Equal(RegionStatus.Done, Decode(_region.Apply(_region.At(2, 2, Append(Bytes("a"), Bytes("y"))))).Status);
        _region.TimeTicks += SessionTable.Lifetime.Ticks + 1;
        var late = _region.At(3, 3, Append(Bytes("a"), Bytes("z")));
        Assert.Equal([(byte)ResultKind.UnknownSession], _region.Apply(late));

        // The next openings remove it from the storage.
        _region.Apply(RequestFormat.EncodeOpen());
        Assert.Equal([(byte)ResultKind.UnknownSession], ResultOf(2));
        Assert.Equal([(byte)ResultKind.UnknownSession], _region.Apply(late));
        Assert.Equal("xy", _region.Get("a"));
    }

    [Fact]
    public void Ended_sessions_leave_nothing_in_the_storage()
    {
        for (var i = 0; i < 100; i++)
        {
            _region.TimeTicks += SessionTable.Lifetime.Ticks / 10;
            var session = RequestFormat.ReadOpened(_region.Apply(RequestFormat.EncodeOpen()));
            var command = RegionFormat.Write(Put(Bytes("a"), Bytes("x")).ReturnPrevious());
            RequestFormat.Place(command, new SessionPosition(session, 1, 1));
            _region.Apply(command);
        }

        using var view = _region.Storage.Freeze();
        using var cursor = view.Scan(new RegionKeys(_region.Id).All);
        var count = 0;
        while (cursor.Next())
        {
            count++;
        }

        Assert.InRange(count, 20, 40);
    }

    [Fact]
    public void With_too_many_sessions_the_longest_unused_one_ends()
    {
        var pending = new PendingChanges(new SimulatedRegionStorage());
        var sessions = new RegionSessions(new RegionKeys(_region.Id), pending);
        var state = new RegionState(hasAllKeys: true);
        for (var index = 1; index <= 3; index++)
        {
            sessions.Open(state, (ulong)index, timeTicks: index);
        }

        Assert.Null(sessions.Begin(new SessionPosition(1, 1, 1), timeTicks: 4));
        state.Sessions = RegionLimits.SessionsMax;
        state.NextChecked = 0;
        sessions.Open(state, index: 5, timeTicks: 5);
        Assert.Equal(RegionLimits.SessionsMax, state.Sessions);
        Assert.Null(sessions.Begin(new SessionPosition(1, 2, 1), timeTicks: 6));
        var ended = sessions.Begin(new SessionPosition(2, 1, 1), timeTicks: 6);
        Assert.Equal([(byte)ResultKind.UnknownSession], ended ?? []);
        Assert.Null(sessions.Begin(new SessionPosition(3, 1, 1), timeTicks: 6));
    }

    private long ResultBytes() =>
        _region.Storage.EstimateBytes(new RegionKeys(_region.Id).ResultsOf(_region.Session));

    private byte[] ResultOf(ulong sequence) =>
        _region.Answer(RequestFormat.EncodeResultQuery(new SessionPosition(_region.Session, sequence, 0)));
}
