using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>One caller's read in a <see cref="ReadRun"/>. Completing it passes its answer to that caller.</summary>
internal interface ISharedRead : ICompletion
{
    /// <summary>Worker: runs the read, and keeps its result or its exception.</summary>
    void Read(IStateMachine machine);

    /// <summary>Continues the caller with a failure instead. The worker may still run the read.</summary>
    void Fail(Exception failure);
}
