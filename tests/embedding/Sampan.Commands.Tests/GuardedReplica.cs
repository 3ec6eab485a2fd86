using System.Text;
using System.Text.Json;
using Sampan.Guarding;
using Sampan.Json;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Commands.Tests;

/// <summary>A guarded state machine, which gets its entries from a test.</summary>
internal sealed class GuardedReplica<TState> : IGuardHost
    where TState : class, new()
{
    private readonly CommandSet<TState> _commands;
    private readonly GuardRules _rules;
    private ulong _index;

    public GuardedReplica(CommandSet<TState> commands, GuardRules? rules = null, byte[]? record = null)
    {
        (_commands, Record) = (commands, record);
        _rules = (rules ?? new()) with { Store = 1, IsRecovered = true, FreeBytes = () => FreeBytes };
        Trust = new(_rules, this);
        Machine = CreateMachine();
        Apply(RequestFormat.EncodeOpen());
    }

    public GuardedMachine<TState> Machine { get; private set; }

    public ReplicaTrust Trust { get; private set; }

    public TState State => Machine.Inner.State;

    public string Json => JsonSerializer.Serialize(State, _commands.StateJson);

    public long FreeBytes { get; set; } = long.MaxValue;

    /// <summary>Whether the state is hashed after each command.</summary>
    public bool HasBudget { get; set; } = true;

    public byte[]? Record { get; private set; }

    /// <summary>Whether another member has other shapes of the commands.</summary>
    public bool HasOtherMember { get; set; }

    /// <summary>All actions of the changes of trust.</summary>
    public TrustActions Actions { get; private set; }

    public List<string> Reports { get; } = [];

    public string Run(IStateCommand<TState> command) => Run(_commands.Encode(command, refusesLoss: true));

    public string Run(Memory<byte> command)
    {
        RequestFormat.Place(command, new SessionPosition(1, _index, _index));
        return Apply(command).Span is [_, .. var result] ? Encoding.UTF8.GetString(result) : string.Empty;
    }

    public void Reload(ReloadNeed need) => Apply(RequestFormat.EncodeReload(need));

    /// <summary>Applies a check entry, and returns what JSON would lose.</summary>
    public string? Check()
    {
        Apply(RequestFormat.EncodeCheck(proposer: 0));
        Machine.EndStep();
        return Trust.Facts.Loss;
    }

    public MemorySnapshot Snapshot() => new(Machine.TryBeginSnapshot()!) { Last = new(1, _index) };

    public void Restart()
    {
        var snapshot = Snapshot();
        Trust = new(_rules, this);
        Machine = CreateMachine();
        Machine.Install(snapshot);
    }

    public void Report(string problem, Exception? cause = null) => Reports.Add($"{problem}{cause}");

    public void Save(ReadOnlySpan<byte> record, bool isUrgent) => Record = record.ToArray();

    public void OnChanged()
    {
        // No jobs run here.
    }

    public void OnTrustChanged(TrustStatus before, TrustStatus after, TrustActions actions) =>
        Actions |= actions;

    public bool HasOtherShape(StoredType command) => HasOtherMember;

    public void RunAside(Action work) => work();

    public bool MaySpend(long bytes) => HasBudget;

    public ReadOnlyMemory<byte> Apply(ReadOnlyMemory<byte> entry)
    {
        var context = new ApplyContext();
        context.Add(isResultWanted: true);
        Machine.Apply(context, [new Command(new LogId(1, ++_index), 0, entry)]);
        return context.ResultOf(0);
    }

    private GuardedMachine<TState> CreateMachine()
    {
        var parts = new GuardedParts<TState>(_commands, _rules, Trust, this, Record);
        return new(parts, new MemoryStorage<TState>(parts));
    }
}
