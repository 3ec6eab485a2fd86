using Sampan.Machine;

namespace Sampan.Guarding;

/// <summary>What a <see cref="GuardedMachine{TState}"/> shares with its <see cref="IStateStorage"/>.</summary>
internal sealed class GuardedParts<TState>(
    CommandSet<TState> commands, GuardRules rules, ReplicaTrust trust, IGuardHost host, byte[]? record)
    where TState : class, new()
{
    /// <summary>The commands of the application.</summary>
    public CommandSet<TState> Commands => commands;

    /// <summary>The rules of the replica.</summary>
    public GuardRules Rules => rules;

    /// <summary>What the replica knows about its state.</summary>
    public ReplicaTrust Trust => trust;

    /// <summary>The store.</summary>
    public IGuardHost Host => host;

    /// <summary>The state and its sessions.</summary>
    public CommandStateMachine<TState> Inner { get; } = new(commands) { RefusesLoss = true };

    /// <summary>Continues with the stored <see cref="AppliedRecord"/>, if there is one.</summary>
    public ReplayCheck Replay { get; } = new(rules, trust, host, new ResultTotals(commands.Json), record);
}
