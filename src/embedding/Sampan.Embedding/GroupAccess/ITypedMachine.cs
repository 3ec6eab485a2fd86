using Sampan.Machine;

namespace Sampan.GroupAccess;

/// <summary>The state machine of an application's state, in memory or on disk.</summary>
internal interface ITypedMachine<TState>
    where TState : class, new()
{
    /// <summary>The state and its sessions.</summary>
    CommandStateMachine<TState> Inner { get; }
}
