using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Tests.Fixture;

/// <summary>A guarded state machine that pauses while <see cref="HostUnderTest.IsStorageBroken"/> is set.</summary>
internal sealed class GuardedListMachine(ListMachine machine, HostUnderTest store) : IGuardedStateMachine
{
    /// <summary>The message of its refusal.</summary>
    public const string Reason = "the storage is broken";

    /// <inheritdoc/>
    public ulong AppliedIndex => machine.AppliedIndex;

    /// <inheritdoc/>
    public bool IsPaused { get; private set; }

    /// <inheritdoc/>
    public StateRefusal? Refusal => IsPaused ? new(RaftErrorCode.NoSpace, Reason, IsWrong: false) : null;

    /// <inheritdoc/>
    public bool IsClosing => false;

    /// <inheritdoc/>
    public LogId Recorded => LogId.Zero;

    /// <inheritdoc/>
    public bool IsLarge => false;

    /// <inheritdoc/>
    public string? SnapshotObjection => null;

    /// <inheritdoc/>
    public bool Inspects(ulong index, ReadOnlySpan<byte> command) => false;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        Assert.False(IsPaused);
        IsPaused = store.IsStorageBroken;
        return machine.Apply(context, commands);
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query) => machine.Read(context, query);

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => machine.BeginSnapshot();

    /// <inheritdoc/>
    public ISnapshotWriter? TryBeginSnapshot()
    {
        Assert.False(IsPaused);
        return machine.BeginSnapshot();
    }

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        Assert.False(IsPaused);
        machine.Install(snapshot);
    }

    /// <inheritdoc/>
    public void RunAside(Action step) => step();

    /// <inheritdoc/>
    public bool EndStep()
    {
        IsPaused &= store.IsStorageBroken;
        return false;
    }
}
