using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Etcd.Machine.Maintenance;

/// <summary>Reads how much of a replica's data is history.</summary>
internal sealed class HistorySize : IStateReader
{
    /// <summary>The size that the quota limits.</summary>
    public long DataBytes { get; private set; }

    /// <summary>The part of it that old versions take.</summary>
    public long HistoryBytes { get; private set; }

    /// <summary>The oldest and the newest revision that can be read.</summary>
    public (long First, long Last) Revisions { get; private set; }

    /// <summary>Whether the sizes include versions that are already compacted.</summary>
    public bool IsCompacting { get; private set; }

    /// <inheritdoc/>
    public void Read(IStateMachine machine, LogId applied)
    {
        var state = ((EtcdMachine)machine).State;
        (DataBytes, HistoryBytes, IsCompacting) = (state.SizeBytes, state.Keys.HistoryBytes, state.Keys.IsCompacting);
        Revisions = (Math.Max(1, state.Keys.CompactRevision), state.Keys.Revision);
    }
}
