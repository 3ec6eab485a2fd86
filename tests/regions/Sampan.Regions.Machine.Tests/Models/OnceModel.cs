using Sampan.Json;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions.Machine.Tests.Models;

/// <summary>
/// One client writes to a key that moves between two regions, also back. Messages arrive late and any number of times,
/// answers are lost, and sessions end at any time. Each write appends a letter, so the value shows how often it took
/// effect.
/// </summary>
internal sealed class OnceModel
{
    private static readonly byte[][] _keys = [[(byte)'k']];

    private readonly int _writes;
    private readonly int _sends;
    private readonly int _moves;
    private readonly StateTable[] _regions = [new StateTable(0, 2, _keys), new StateTable(1, 2, _keys)];
    private readonly EntryTable _entries = new();
    private readonly HashSet<string> _seen = new(StringComparer.Ordinal);
    private readonly Queue<State> _open = new();

    public OnceModel(int writes, int sends, int moves) => (_writes, _sends, _moves) = (writes, sends, moves);

    /// <summary>Whether a client can send a write to the other region before the first one has answered.</summary>
    public bool IsImpatient { get; init; }

    /// <summary>Visits all states and returns their number, or -1 if a write took effect twice.</summary>
    public int Run()
    {
        Visit(new State([0, 0], [false, false], Write: 0, Attempt: null, [1, 1], [], Moves: 0));
        while (_open.TryDequeue(out var state))
        {
            var value = _regions[0][state.Regions[0]].Stored[0] ?? _regions[1][state.Regions[1]].Stored[0] ?? "";
            if (value.Distinct().Count() != value.Length)
            {
                return -1;
            }

            Continue(state);
        }

        return _seen.Count;
    }

    private void Continue(State state)
    {
        if (state.Write < _writes && state.Sent.Length < _sends && (state.Attempt is null || IsImpatient))
        {
            Visit(Send(state, to: 0));
            Visit(Send(state, to: 1));
        }

        if (state.Attempt is not null)
        {
            // The client reports an unknown outcome, and continues with the next write.
            Visit(state with { Write = state.Write + 1, Attempt = null });
        }

        if (state.Moves < _moves)
        {
            Visit(Move(state));
        }

        for (var region = 0; region < 2; region++)
        {
            bool[] ended = region == 0 ? [true, state.HasEnded[1]] : [state.HasEnded[0], true];
            Visit(state with { HasEnded = ended });
        }

        foreach (var message in state.Sent)
        {
            Deliver(state, message);
        }
    }

    private State Send(State state, int to)
    {
        var sequence = state.Next[to];
        var command = RegionFormat.Write(WriteOperation.Append(_keys[0], new[] { (byte)('a' + state.Write) }));
        RequestFormat.Place(command, new SessionPosition(1, (ulong)sequence, (ulong)sequence));
        var message = _entries.Number(to, command);
        return state with
        {
            Attempt = message,
            Next = to == 0 ? [sequence + 1, state.Next[1]] : [state.Next[0], sequence + 1],
            Sent = [.. state.Sent.Append(message).Order()],
        };
    }

    private void Deliver(State state, int message)
    {
        var (region, command) = _entries[message];
        var (next, answer) = Apply(state, region, command);
        Visit(next);
        if (state.Attempt == message)
        {
            // Only this answer allows another attempt at the same write.
            var isHere = answer[0] != (byte)ResultKind.Value
                || Fixture.TestRegion.Decode(answer).Status != RegionStatus.NotHere;
            Visit(next with { Write = isHere ? state.Write + 1 : state.Write, Attempt = null });
        }
    }

    private State Move(State state)
    {
        var source = _regions[0][state.Regions[0]].Report.Range is null ? 1 : 0;
        var report = _regions[source][state.Regions[source]].Report;
        var move = new OpenMove(StateTable.IdOf(1 - source), report.Version, report.Range!.Value); // one has all keys
        (state, _) = Apply(state, source, RegionFormat.PrepareMove(move));
        var ingest = _regions[source][state.Regions[source]].Ingest!.Value; // the move is open
        (state, var result) = Apply(state, 1 - source, ingest);
        var outcome = Assert.NotNull(Fixture.TestRegion.Decode(result).Outcome);
        Assert.True(outcome.IsMoved);
        (state, _) = Apply(state, source, RegionFormat.FinishMove(outcome));
        return state with { Moves = state.Moves + 1 };
    }

    // A session ends because its region has a later time.
    private (State Next, byte[] Result) Apply(State state, int region, ReadOnlyMemory<byte> command)
    {
        var ticks = state.HasEnded[region] ? SessionTable.Lifetime.Ticks * 2 : 0;
        var entry = _entries.Number(region, command);
        var (next, result) = _regions[region].Apply(state.Regions[region], entry, command, ticks);
        int[] regions = region == 0 ? [next, state.Regions[1]] : [state.Regions[0], next];
        return (state with { Regions = regions }, result);
    }

    private void Visit(State state)
    {
        if (_seen.Add(state.ToText()))
        {
            _open.Enqueue(state);
        }
    }

    private sealed record State(
        int[] Regions, bool[] HasEnded, int Write, int? Attempt, int[] Next, int[] Sent, int Moves)
    {
        public string ToText() =>
            $"{Regions[0]} {Regions[1]} {HasEnded[0]} {HasEnded[1]} {Write} {Attempt} {Next[0]} {Next[1]} {Moves} "
            + string.Join(' ', Sent);
    }
}
