using System.Text;
using System.Text.Json;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Commands.Tests;

/// <summary>A state machine with a guard, which gets its entries from a test.</summary>
internal sealed class GuardedReplica<TState> : IGuardEvents
    where TState : class, new()
{
    private readonly CommandSet<TState> _commands;
    private ulong _index;

    public GuardedReplica(CommandSet<TState> commands, bool isStrict = false, long timeTicks = 0)
    {
        _commands = commands;
        TimeTicks = timeTicks;
        Machine = new(commands)
        {
            Guard = new(commands, this, TimeProvider.System) { IsStrict = isStrict, FreeBytes = () => FreeBytes },
        };
        Apply(RequestFormat.EncodeOpen());
    }

    public CommandStateMachine<TState> Machine { get; private set; }

    public string Json => JsonSerializer.Serialize(Machine.State, _commands.StateJson);

    public long TimeTicks { get; set; }

    public long FreeBytes { get; set; } = long.MaxValue;

    public ReloadNeed Need { get; private set; }

    public StateCheck? Check { get; private set; }

    public List<string> Warnings { get; } = [];

    public string Run(IStateCommand<TState> command) => Run(_commands.Encode(command));

    public string Run(Memory<byte> command)
    {
        RequestFormat.Place(command, new SessionPosition(1, _index, _index));
        return Encoding.UTF8.GetString(Apply(command).Span[1..]);
    }

    public void Reload(ReloadNeed need) => Apply(RequestFormat.EncodeReload(need));

    public void Restart()
    {
        var snapshot = new MemorySnapshot(Machine);
        Machine = new(_commands) { Guard = new(_commands, this, TimeProvider.System) };
        Machine.Install(snapshot);
    }

    public void OnChanged(ReloadNeed need) => Need = need;

    public void OnChecked(StateCheck check) => Check = check;

    public void OnMismatch(string warning) => Warnings.Add(warning);

    private ReadOnlyMemory<byte> Apply(ReadOnlyMemory<byte> entry)
    {
        var context = new ApplyContext();
        context.Add(isResultWanted: true);
        Machine.Apply(context, [new Command(new LogId(1, ++_index), TimeTicks, entry)]);
        return context.ResultOf(0);
    }
}
