using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Simulation;

/// <summary>
/// A user's state machine that is tested under every fault of the simulation: <see cref="SimulationOptions.Machine"/>.
/// All replicas must return the same results and answers and, at intervals, the same snapshot bytes.
/// </summary>
public sealed record MachineUnderTest
{
    /// <summary>
    /// Creates a state machine for each replica whenever its store starts. It is in memory: its
    /// <see cref="IStateMachine.AppliedIndex"/> is 0. Everything runs on one thread.
    /// </summary>
    public required Func<IStateMachine> Create { get; init; }

    /// <summary>
    /// Draws a command. It must use only this source of randomness, so that a seed repeats the same history.
    /// </summary>
    public required Func<Prng, ReadOnlyMemory<byte>> NextCommand { get; init; }

    /// <summary>Draws a query; null for no queries.</summary>
    public Func<Prng, ReadOnlyMemory<byte>>? NextQuery { get; init; }

    /// <summary>
    /// Number of indexes between comparisons of the replicas' snapshots. Use a higher value for large states; 1 finds
    /// the exact command after which replicas differ.
    /// </summary>
    public int CompareEvery { get; init; } = 16;

    /// <summary>
    /// Creates the state machine of a replica, if it must know which one; null: <see cref="Create"/>.
    /// </summary>
    internal Func<StoreId, GroupId, IStateMachine>? CreateReplica { get; init; }

    /// <summary>Deletes the data of a replica that was removed; null if it has none on the disk.</summary>
    internal Action<StoreId, GroupId>? DeleteReplica { get; init; }

    /// <summary>Returns the attached files of a store's snapshots; null if they have none.</summary>
    internal Func<StoreId, IAttachedFiles>? AttachedOf { get; init; }

    /// <summary>
    /// Whether the commands are typed ones (<see cref="Sessions.RequestFormat"/>). Callers with sessions then set their
    /// positions and repeat them.
    /// </summary>
    internal bool HasSessions { get; init; }

    /// <summary>Runs before a replica on a store installs a snapshot.</summary>
    internal Action<StoreId>? BeforeInstall { get; init; }
}
