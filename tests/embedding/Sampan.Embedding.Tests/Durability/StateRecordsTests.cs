using System.Globalization;
using System.Text.Json;
using Sampan.Base;
using Sampan.Durability;
using Sampan.Guarding;
using Sampan.Sessions;
using Sampan.TestSupport;

namespace Sampan.Embedding.Tests.Durability;

/// <summary>Purpose: a restart from the records gives the sessions and IDs of a store that kept running.</summary>
public sealed class StateRecordsTests
{
    [Fact]
    public void A_restart_changes_no_ID_and_expired_records_are_deleted()
    {
        var prng = new Prng(1);
        using var state = new Records();
        var running = new SessionTable();
        running.Open(1, 0);
        var (sessions, records) = Load(state);
        sessions.Open(1, 0);
        for (var time = 1; time < 3000; time++)
        {
            var claim = new IdClaim($"{prng.NextBelow(40)}", RetentionTicks: 1 + prng.NextBelow(50), Hash: 0);
            Assert.Equal(Apply(running, claim, time), Apply(sessions, claim, time));
            if (prng.Chance(1, 10))
            {
                records.Index = (ulong)time;
                records.TimeTicks = time;
                records.Commit(state);
                (sessions, records) = prng.Chance(1, 3) ? Load(state) : (sessions, records);
                Assert.Equal(running.Encode(), sessions.Encode());
            }
        }

        Assert.InRange(state.All.Count, 2, 20);
    }

    [Fact]
    public void Records_of_format_1_are_read_and_any_changed_byte_of_the_position_is_found()
    {
        using var state = new Records();
        var lines = File.ReadAllLines(Path.Combine(RepositoryRoot.Path, "tests/compatibility/durable-state-1.txt"));
        foreach (var parts in lines.Select(line => line.Split([':', ' '])).Where(parts => parts[0] == "record"))
        {
            state.All[long.Parse(parts[1], CultureInfo.InvariantCulture)] = Convert.FromHexString(parts[^1]);
        }

        var (sessions, records) = Load(state);
        Assert.Equal(9UL, records.Index);
        Assert.Equal([0, 5], Apply(sessions, new IdClaim("order", 100, Hash: 3), time: 6));
        for (var i = 0; i < state.All[0].Length; i++)
        {
            state.All[0][i] ^= 1;
            Assert.Throws<InvalidDataException>(() => Load(state));
            state.All[0][i] ^= 1;
        }
    }

    private static (SessionTable Sessions, StateRecords Records) Load(Records state)
    {
        var sessions = new SessionTable { TracksAddedIds = true };
        var records = new StateRecords(sessions, new ResultTotals(JsonSerializerOptions.Default));
        records.Load(state);
        return (sessions, records);
    }

    private static byte[] Apply(SessionTable sessions, IdClaim claim, int time)
    {
        Assert.NotNull(sessions.Use(1, time));
        if (sessions.EnsureIds().FindResult(claim) is { } known)
        {
            return known;
        }

        byte[] result = [0, (byte)time];
        sessions.EnsureIds().Add(claim, result, time);
        return result;
    }

    private sealed class Records : IDurableState
    {
        public Dictionary<long, byte[]> All { get; } = [];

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
                }
            }
        }

        public Action<CancellationToken> BeginCheckpoint(string directory) => throw new NotSupportedException();

        public void Dispose()
        {
            // Nothing is on disk.
        }
    }
}
