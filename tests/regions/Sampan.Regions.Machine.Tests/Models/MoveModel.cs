using Sampan.Base;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions.Machine.Tests.Models;

/// <summary>
/// All orders in which the entries of moves can be applied: at once, late, and any number of times. In each state,
/// every key has one owner, which has its last value and the highest version, and no other region serves it.
/// </summary>
internal sealed class MoveModel
{
    private readonly int _moves;
    private readonly int _writes;
    private readonly byte[][] _keys;
    private readonly StateTable[] _regions;
    private readonly EntryTable _entries = new();
    private readonly HashSet<string> _seen = new(StringComparer.Ordinal);
    private readonly Queue<State> _open = new();

    public MoveModel(int keys, int regions, int moves, int writes)
    {
        _moves = moves;
        _writes = writes;
        _keys = [.. Enumerable.Range(0, keys).Select(key => new[] { (byte)('a' + key) })];
        _regions = [.. Enumerable.Range(0, regions).Select(region => new StateTable(region, regions, _keys))];
    }

    /// <summary>Visits all states and returns their number.</summary>
    public int Run()
    {
        Visit(new State(new int[_regions.Length], new int[_keys.Length], [], 0, 0, new int[_keys.Length]));
        while (_open.TryDequeue(out var state))
        {
            Propose(state);
            foreach (var entry in state.Proposed)
            {
                var next = Apply(state, entry);
                if (!ReferenceEquals(next, state))
                {
                    Visit(next);
                }
            }

            if (state.Writes < _writes)
            {
                Write(state);
            }
        }

        return _seen.Count;
    }

    // What an agent can propose after it has read the present state.
    private void Propose(State state)
    {
        for (var source = 0; source < _regions.Length; source++)
        {
            var region = _regions[source][state.Regions[source]];
            if (region.Report.Move is not { } move)
            {
                Prepare(state, source, region.Report);
                continue;
            }

            var target = (int)move.Target.Value - 1;
            Add(state, target, region.Ingest!.Value, mayBeLate: true); // a region with an open move has the command
            Add(state, target, RegionFormat.AbortMove(StateTable.IdOf(source), move.Version), mayBeLate: true);
            if (_regions[target][state.Regions[target]].Outcomes[source] is { } outcome && outcome.Move == move.Version)
            {
                Add(state, source, RegionFormat.FinishMove(outcome), mayBeLate: false);
            }
        }
    }

    private void Prepare(State state, int source, in RegionReport report)
    {
        if (report.Range is not { } range || state.Moves == _moves)
        {
            return;
        }

        // Each chunk has a key of the model.
        var cuts = _keys.Skip(1).Where(key => range.Contains(key) && !range.Start.Span.SequenceEqual(key)).ToList();
        var chunks = cuts.Select(cut => KeyRange.Between(range.Start, cut))
            .Concat(cuts.Select(cut => range.Without(KeyRange.Between(range.Start, cut))!.Value)) // a cut is inside
            .Append(range);
        foreach (var chunk in chunks)
        {
            for (var target = 0; target < _regions.Length; target++)
            {
                if (target != source)
                {
                    var move = new OpenMove(StateTable.IdOf(target), report.Version, chunk);
                    var counted = state with { Moves = state.Moves + 1 };
                    Add(counted, source, RegionFormat.PrepareMove(move), mayBeLate: true);
                }
            }
        }
    }

    private void Add(State state, int region, ReadOnlyMemory<byte> command, bool mayBeLate)
    {
        var entry = _entries.Number(region, command);
        if (state.Proposed.Contains(entry))
        {
            return;
        }

        var proposed = state with { Proposed = [.. state.Proposed.Append(entry).Order()] };
        Visit(Apply(proposed, entry));
        if (mayBeLate)
        {
            Visit(proposed);
        }
    }

    private State Apply(State state, int entry)
    {
        var (region, command) = _entries[entry];
        var next = _regions[region].Apply(state.Regions[region], entry, command).Next;
        return next == state.Regions[region] ? state : state with { Regions = With(state, region, next) };
    }

    private static int[] With(State state, int region, int next)
    {
        var regions = state.Regions.ToArray();
        regions[region] = next;
        return regions;
    }

    // Each region gets the write; only the owner of the key may apply it.
    private void Write(State state)
    {
        for (var key = 0; key < _keys.Length; key++)
        {
            var value = state.Written[key] + 1;
            var command = RegionFormat.Write(WriteOperation.Put(_keys[key], TextOf(value)));
            var sequence = (ulong)state.Writes + 1;
            RequestFormat.Place(command, new SessionPosition(1, sequence, sequence));
            for (var region = 0; region < _regions.Length; region++)
            {
                var entry = _entries.Number(region, command);
                var (next, result) = _regions[region].Apply(state.Regions[region], entry, command);
                var isServed = _regions[region][state.Regions[region]].Served[key] is not null;
                Assert.Equal(isServed ? RegionStatus.Done : RegionStatus.NotHere, (RegionStatus)result[2]);
                if (isServed)
                {
                    var written = state.Written.ToArray();
                    written[key] = value;
                    var regions = With(state, region, next);
                    Visit(state with { Regions = regions, Written = written, Writes = state.Writes + 1 });
                }
            }
        }
    }

    private void Visit(State state)
    {
        var reported = Check(state);
        state = state with { Reported = reported };
        if (_seen.Add(state.ToText()))
        {
            _open.Enqueue(state);
        }
    }

    // Returns the highest version that any region has reported for each key.
    private int[] Check(State state)
    {
        var reported = state.Reported.ToArray();
        for (var key = 0; key < _keys.Length; key++)
        {
            var owner = OwnerOf(state, key);
            for (var region = 0; region < _regions.Length; region++)
            {
                var known = _regions[region][state.Regions[region]];
                Assert.True(known.Stored[key] is null || known.Report.Range?.Contains(_keys[key]) == true, "old key");
                if (region == owner)
                {
                    Assert.Equal(
                        state.Written[key] == 0 ? null : Fixture.TestRegion.Text(TextOf(state.Written[key])),
                        known.Stored[key]);
                }

                if (known.Served[key] is not null)
                {
                    Assert.Equal(owner, region);
                    var version = ((int)known.Report.Version << 8) + region;
                    Assert.True(
                        version >> 8 > reported[key] >> 8 || version == reported[key],
                        "an old report has the same or a higher version");
                    reported[key] = version;
                }
            }
        }

        return reported;
    }

    private int OwnerOf(State state, int key)
    {
        var owner = -1;
        for (var region = 0; region < _regions.Length; region++)
        {
            if (Owns(state, region, key))
            {
                Assert.Equal(-1, owner);
                owner = region;
            }
        }

        Assert.NotEqual(-1, owner);
        return owner;
    }

    private bool Owns(State state, int region, int key)
    {
        var report = _regions[region][state.Regions[region]].Report;
        if (report.Range?.Contains(_keys[key]) != true)
        {
            return false;
        }

        // From the outcome on, the target region is the owner.
        return report.Move is not { } move || !move.Chunk.Contains(_keys[key])
            || _regions[(int)move.Target.Value - 1][state.Regions[(int)move.Target.Value - 1]].Outcomes[region]
                is not { IsMoved: true } outcome
            || outcome.Move != move.Version;
    }

    private static byte[] TextOf(int value) => [(byte)('0' + value)];

    private sealed record State(int[] Regions, int[] Written, int[] Proposed, int Moves, int Writes, int[] Reported)
    {
        public string ToText()
        {
            var text = new char[Regions.Length + Written.Length + Reported.Length + Proposed.Length + 2];
            var at = 0;
            Add(Regions);
            Add(Written);
            Add(Reported);
            Add(Proposed);
            Add([Moves, Writes]);
            return new string(text);

            void Add(ReadOnlySpan<int> numbers)
            {
                foreach (var number in numbers)
                {
                    text[at++] = (char)number;
                }
            }
        }
    }
}
