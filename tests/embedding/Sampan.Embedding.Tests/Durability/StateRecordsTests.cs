using System.Globalization;
using System.Text.Json;
using Sampan.Base;
using Sampan.Durability;
using Sampan.Guarding;
using Sampan.Json;
using Sampan.Sessions;
using Sampan.TestSupport;

namespace Sampan.Embedding.Tests.Durability;

/// <summary>Purpose: a restart from the records gives the sessions and IDs of a store that kept running.</summary>
public sealed class StateRecordsTests
{
    private const int Lifetime = 20;

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_restart_changes_no_ID_or_session_and_expired_records_are_deleted(bool isIndexed, bool expands)
    {
        var prng = new Prng(1);
        using var state = isIndexed ? new IndexedRecords() : new Records();
        var running = new SessionTable(TimeSpan.FromTicks(Lifetime));
        var (sessions, records) = Load(state);
        for (var time = 1; time < 3000; time++)
        {
            if (expands && time == 1000)
            {
                records.Expand();
            }

            var session = (ulong)Math.Max(1, time - prng.NextBelow(2 * Lifetime));
            var claim = new IdClaim($"{prng.NextBelow(400)}", RetentionTicks: 1 + prng.NextBelow(50), Hash: 0);
            Assert.Equal(Apply(running, claim, time, session), Apply(sessions, claim, time, session));
            if (prng.Chance(1, 10))
            {
                records.Commit((ulong)time, time);
                (sessions, records) = prng.Chance(1, 3) ? Load(state) : (sessions, records);
                Assert.Equal(Describe(running), Describe(sessions));
            }
        }

        Assert.InRange(state.All.Keys.Count(key => key < 0), 1, 20);
        Assert.InRange(state.All.Keys.Count(key => key > 0), expands ? 1 : 0, expands ? 3 * Lifetime : 0);
        Assert.Equal(isIndexed, records.MemoryBytes < state.All.Where(one => one.Key < 0).Sum(one => one.Value.Length));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(300)]
    [InlineData(int.MaxValue)]
    public void The_index_finds_exactly_the_records_of_a_hash(int hashes)
    {
        var prng = new Prng(1);
        var index = new IdIndex();
        var model = new List<(uint Hash, uint Record)>();
        for (var step = 0; step < 6000; step++)
        {
            var (hash, record) = (uint.MaxValue - (uint)prng.NextBelow(hashes), (uint)prng.NextBelow(3));
            if (model.Count > 0 && prng.Chance(step < 4000 ? 1U : 9U, 10))
            {
                (hash, record) = model[prng.NextBelow(model.Count)];
                model.Remove((hash, record));
                index.Remove(hash, record);
            }
            else
            {
                model.Add((hash, record));
                index.Add(hash, record);
            }

            if (step % 20 == 0)
            {
                Assert.Equal(model.Where(one => one.Hash == hash).Select(one => one.Record).Order(), index.Find(hash));
            }
        }

        Assert.Equal(model.Count, index.Count);
    }

    [Fact]
    public void IDs_have_the_limit_of_memory_until_the_records_are_expanded()
    {
        using var state = new IndexedRecords();
        var (sessions, records) = Load(state);
        var result = new byte[KeptId.BytesMax / 16];
        for (var i = 0; i < 16; i++)
        {
            Assert.Equal(i >= 4, records.NeedsExpansion);
            sessions.EnsureIds().Add(new KeptId($"{i}", EndTicks: 100 + i, Hash: 0, result));
        }

        records.Commit(1, 1);
        (sessions, records) = Load(state);
        var next = new IdClaim("next", 10, Hash: 0);
        Assert.Equal((byte)ResultKind.IdsFull, sessions.EnsureIds().FindResult(next)?[0]);
        records.Expand();
        records.Commit(2, 2);
        (sessions, records) = Load(state);
        Assert.Null(sessions.EnsureIds().FindResult(next));
        Assert.Equal(result.Length, sessions.EnsureIds().FindResult(next with { Id = "0" })?.Length);
        Assert.False(records.NeedsExpansion);
    }

    [Fact]
    public void A_commit_does_not_write_the_results_of_idle_sessions_again()
    {
        using var state = new IndexedRecords();
        var (sessions, records) = Load(state);
        sessions.Open(1, 0);
        sessions.Open(2, 0);
        sessions.Use(1, 0)!.Add(1, new byte[1 << 20]);
        records.Commit(3, 0);
        Assert.True(records.NeedsExpansion);
        records.Expand();
        records.Commit(4, 0);
        state.WrittenBytes = 0;
        sessions.Use(2, 0)!.Add(1, [0]);
        records.Commit(5, 0);
        Assert.InRange(state.WrittenBytes, 1, 200);
        Assert.Equal(Describe(sessions), Describe(Load(state).Sessions));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Stored_records_are_read_and_any_changed_byte_of_the_position_is_found(int format)
    {
        using var state = Read(format);
        var (sessions, records) = Load(state);
        Assert.Equal(9UL, records.Index);
        Assert.NotNull(sessions.Find(1));
        Assert.Equal([0, 5], sessions.EnsureIds().FindResult(new IdClaim("order", 100, Hash: 3)));
        for (var i = 0; i < state.All[0].Length; i++)
        {
            state.All[0][i] ^= 4;
            Assert.Throws<InvalidDataException>(() => Load(state));
            state.All[0][i] ^= 4;
        }
    }

    [Fact]
    public void The_IDs_of_release_04_move_to_negative_keys_and_then_to_format_2()
    {
        using var state = Read(format: 1);
        var stored = state.All.ToDictionary();
        var (_, records) = Load(state);
        records.Commit(9, 5);

        // That release reads IDs under any key.
        Assert.Equal([stored[9], stored[0]], state.All.OrderBy(pair => pair.Key).Select(pair => pair.Value));
        records.Expand();
        records.Commit(9, 5);
        using var expected = Read(format: 2);
        Assert.Equal(Describe(expected), Describe(state));
    }

    [Fact]
    public void A_state_commits_nothing_that_a_restart_would_take_for_verified()
    {
        var doubts = Enum.GetValues<Doubts>().Where(one => int.IsPow2((int)one)).Append(Doubts.None).ToArray();
        var all = from state in Enum.GetValues<TrustState>()
                  from first in doubts
                  from second in doubts
                  select new Trust(state, first | second);
        foreach (var trust in all.Where(trust => trust.IsValid))
        {
            Assert.False(CommitRules.Allow(trust, isReplayPending: true, isFull: true));
            var isLost = trust.IsWrong || trust.Has(Doubts.ReadInPart);
            Assert.Equal(!isLost, CommitRules.Allow(trust, isReplayPending: false, isFull: true));
            var isRecorded = trust.Serves || (trust.IsDisputed && !isLost);
            Assert.Equal(isRecorded, CommitRules.Allow(trust, isReplayPending: false, isFull: false));
        }
    }

    private static Records Read(int format)
    {
        var state = new Records();
        var path = Path.Combine(RepositoryRoot.Path, $"tests/compatibility/durable-state-{format}.txt");
        foreach (var parts in File.ReadAllLines(path).Select(line => line.Split([':', ' '])))
        {
            if (parts[0] == "record")
            {
                state.All[long.Parse(parts[1], CultureInfo.InvariantCulture)] = Convert.FromHexString(parts[^1]);
            }
        }

        return state;
    }

    private static string Describe(Records state) => string.Join(
        '\n',
        state.All.OrderBy(pair => pair.Key).Select(pair => $"record {pair.Key}: {Convert.ToHexString(pair.Value)}"));

    private static string Describe(SessionTable sessions)
    {
        var writer = new ByteWriter();
        sessions.LatestFirst.ToList().ForEach(session => session.Write(writer));
        return Convert.ToHexString(writer.Written);
    }

    private static (SessionTable Sessions, StateRecords Records) Load(Records state)
    {
        var sessions = new SessionTable(TimeSpan.FromTicks(Lifetime));
        return (sessions, new StateRecords(state, sessions, new ResultTotals(JsonSerializerOptions.Default)));
    }

    private static byte[] Apply(SessionTable sessions, IdClaim claim, int time, ulong session)
    {
        sessions.Open((ulong)time, time);
        byte[] result = [0, (byte)time];
        sessions.Use(session, time)?.Add((ulong)time, result);
        if (sessions.EnsureIds().FindResult(claim) is { } known)
        {
            return known;
        }

        sessions.EnsureIds().Add(KeptId.Of(claim, result, time));
        return result;
    }

    private class Records : IDurableState
    {
        public Dictionary<long, byte[]> All { get; } = [];

        public long WrittenBytes { get; set; }

        public void Open(DurableStateContext context) => throw new NotSupportedException();

        public IEnumerable<(long Key, byte[] Value)> ReadRecords() =>
            All.OrderByDescending(pair => pair.Key).Select(pair => (pair.Key, pair.Value));

        public void Commit(IReadOnlyList<(long Key, byte[]? Value)> records)
        {
            foreach (var (key, value) in records)
            {
                All.Remove(key);
                if (value is not null)
                {
                    All.Add(key, value);
                    WrittenBytes += value.Length;
                }
            }
        }

        public Action<CancellationToken> BeginCheckpoint(string directory) => throw new NotSupportedException();

        public void Dispose()
        {
            // Nothing is on disk.
        }
    }

    private sealed class IndexedRecords : Records, IIndexedState
    {
        public byte[]? ReadRecord(long key) => All.GetValueOrDefault(key);
    }
}
