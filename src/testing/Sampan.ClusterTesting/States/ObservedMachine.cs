using System.Buffers;
using System.Text;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.States;

/// <summary>The state machine of one replica. It reports everything that must be equal on all replicas.</summary>
internal sealed class ObservedMachine<TState> : IStateMachine
    where TState : class, new()
{
    private readonly CommandStateMachine<TState> _machine;
    private readonly StateRun<TState> _run;
    private readonly StoreId _store;
    private readonly GroupId _group;
    private readonly ApplyContext _context = new();
    private readonly ReadContext _read = new();
    private string _replica;
    private ulong _lastIndex;

    /// <summary>The machine of a replica, which messages call by this name.</summary>
    public ObservedMachine(
        CommandSet<TState> commands, StateRun<TState> run, StoreId store, GroupId group, string replica)
    {
        _machine = new CommandStateMachine<TState>(commands);
        _run = run;
        _group = group;
        _store = store;
        _replica = replica;
        _machine.State = run.Disk?.Open(store, group, index: 0) ?? _machine.State;
    }

    /// <inheritdoc/>
    public ulong AppliedIndex => 0;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        for (var i = 0; i < commands.Length; i++)
        {
            var command = commands[i];
            _lastIndex = command.Position.Index;
            _context.Begin(command.Position.Index, command.TimeTicks);
            _context.Add(isResultWanted: true);
            try
            {
                _machine.Apply(_context, commands.Slice(i, 1));
            }
            catch (InvalidOperationException exception) when (exception.InnerException is { } cause)
            {
                _run.Threw(_replica, command.Payload, cause);
            }

            var result = _context.ResultOf(0);
            context.SetResult(i, result);
            _run.Resulted(_group, command.Position.Index, _replica, command.Payload, result.ToArray());
            if (_run.ComparesStates)
            {
                _run.Changed(_group, command.Position.Index, _replica, command.Payload, _machine.State);
            }

            if (_run.QueryAt(command.Position.Index) is { } query)
            {
                Ask(command.Position, query);
            }
        }

        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query) => _machine.Read(context, query);

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot()
    {
        if (_run.Disk is { } disk)
        {
            // The simulation compares the snapshots of the replicas.
            disk.Save(_machine.State, _group, _lastIndex);
            var digest = Encoding.UTF8.GetBytes(_run.JsonOf(_machine.State));
            byte[] name = [.. BitConverter.GetBytes(_lastIndex), .. digest];
            return new FrozenFiles(
                (TypedSnapshotFiles.State, new(name)), (TypedSnapshotFiles.Sessions, new(_machine.Sessions.Encode())));
        }

        using var frozen = (FrozenFiles)_machine.BeginSnapshot();
        var (state, sessions) = (frozen.Files[0], frozen.Files[1]);
        var arranged = _run.Json.Arrange(state.Bytes.ToArray(), typeof(TState)).ToJsonString();
        return new FrozenFiles((state.Name, new(Encoding.UTF8.GetBytes(arranged))), sessions);
    }

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        if (_run.Disk is { } disk)
        {
            _lastIndex = BitConverter.ToUInt64(TypedSnapshotFiles.Read(snapshot, TypedSnapshotFiles.State));
            _machine.State = disk.Open(_store, _group, _lastIndex);
            _machine.Sessions.Decode(TypedSnapshotFiles.Read(snapshot, TypedSnapshotFiles.Sessions));
        }
        else
        {
            _machine.Install(snapshot);
        }

        _replica = _replica.EndsWith("snapshot", StringComparison.Ordinal) ? _replica : $"{_replica} from a snapshot";
    }

    // All replicas answer the same query after the same command. Clients rarely ask them at the same index.
    private void Ask(LogId position, byte[] query)
    {
        // In production only some replicas answer a query, so a change by it would make them differ.
        var isChecked = _run.ComparesStates || position.Index % 16 == 0;
        var before = isChecked ? _run.JsonOf(_machine.State) : string.Empty;
        _read.Begin(position);
        string answer;
        try
        {
            _machine.Read(_read, query);
            answer = Encoding.UTF8.GetString(_read.Answer.Span[1..]);
        }
        catch (Exception exception)
        {
            // It fails only this read, on every replica.
            answer = exception.GetType().Name;
        }

        _run.Answered(_group, position.Index, _replica, query, answer);
        if (isChecked && !string.Equals(before, _run.JsonOf(_machine.State), StringComparison.Ordinal))
        {
            _run.Fail($"The query {StateRun<TState>.Describe(query)} changes the state. Only commands may do that.");
        }
    }
}
