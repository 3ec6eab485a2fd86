using Sampan.MultiRaft.Abstractions;

namespace Sampan.Durability;

/// <summary>A <see cref="DurableMachine{TState}"/> of any state. Disposal discards what is not committed.</summary>
internal interface IDurableMachine : IGuardedStateMachine, IDurableStateMachine, IDisposable
{
    /// <summary>Whether it has changes to commit. Other threads may see it late.</summary>
    bool HasChanges { get; }
}
