using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>A read of which only the time matters. Every state machine answers it.</summary>
internal sealed class Barrier : IStateReader
{
    /// <inheritdoc/>
    public void Read(IStateMachine machine, LogId applied)
    {
        // The call is the answer.
    }
}
