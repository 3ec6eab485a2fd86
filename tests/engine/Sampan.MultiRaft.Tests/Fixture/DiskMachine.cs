using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Tests.Fixture;

/// <summary>A state machine that saves its whole state as <see cref="HostUnderTest.Durable"/>.</summary>
internal sealed class DiskMachine : IDurableStateMachine
{
    private readonly ListMachine _machine;
    private readonly HostUnderTest _store;

    /// <summary>Creates it with the state of <paramref name="machine"/>.</summary>
    public DiskMachine(ListMachine machine, HostUnderTest store)
    {
        _machine = machine;
        _store = store;
    }

    /// <inheritdoc/>
    public ulong AppliedIndex => _machine.AppliedIndex;

    /// <inheritdoc/>
    public ulong DurableIndex => _store.Durable?.AppliedIndex ?? 0;

    /// <inheritdoc/>
    public long MeasureState() => _store.StateBytes;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        var count = _machine.Apply(context, commands);
        if (_machine.LastIndex >= DurableIndex + _store.SaveEvery)
        {
            Save();
        }

        return count;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query) => _machine.Read(context, query);

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => _machine.BeginSnapshot();

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        _machine.Install(snapshot);
        Save();
    }

    private void Save() => _store.Durable = ([.. _machine.Commands], _machine.LastIndex);
}
