using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Consumers;

/// <summary>The state machine of the queue's catalog, which reports the offsets after each command.</summary>
internal sealed class SimulatedCatalog(CommandSet<CatalogState> commands, GenerationChecker checker) : IStateMachine
{
    /// <summary>The name of the only topic, and of the only consumer group.</summary>
    public const string Name = "orders";

    private readonly CommandStateMachine<CatalogState> _machine = new(commands);
    private readonly ApplyContext _one = new();

    /// <inheritdoc/>
    public ulong AppliedIndex => 0;

    /// <summary>The state.</summary>
    public CatalogState State => _machine.State;

    /// <summary>The machines of a run. Clients of the registers send commands without a session, which fail.</summary>
    public static MachineUnderTest NewMachine(
        Dictionary<GroupId, GenerationChecker> checkers, CommandSet<CatalogState> commands) => new()
        {
            Create = () => throw new NotSupportedException("a catalog needs the checker of its group"),
            CreateReplica = (_, group) => new SimulatedCatalog(commands, checkers[group]),
            NextCommand = _ => commands.Encode(new DeleteTopic(Name)),
        };

    /// <summary>The replica at a store; null if it has none.</summary>
    public static SimulatedCatalog? Find(SimulatedStore store) =>
        (store.Machines?.Find(ConsumerWorkload.Group) as CheckedMachine)?.Tested as SimulatedCatalog;

    /// <summary>The committed offset of a partition; 0 if there is none.</summary>
    public long OffsetOf(int partition) => State.Consumers.Find(Name)?.FindOffset(Name, partition)?.Offset ?? 0;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        for (var i = 0; i < commands.Length; i++)
        {
            var index = commands[i].Position.Index;
            _one.Begin(index, commands[i].TimeTicks);
            _one.Add(isResultWanted: true);
            _machine.Apply(_one, commands.Slice(i, 1));
            context.SetResult(i, _one.ResultOf(0).ToArray());
            if (index > checker.LastIndex)
            {
                checker.LastIndex = index;
                for (var partition = 0; partition < GenerationChecker.Partitions; partition++)
                {
                    checker.Stored(partition, OffsetOf(partition));
                }
            }
        }

        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query) => _machine.Read(context, query);

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => _machine.BeginSnapshot();

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot) => _machine.Install(snapshot);
}
