namespace Sampan.Queue.Machine.State;

/// <summary>The state at one index, for a checkpoint or a snapshot.</summary>
internal sealed class FrozenState
{
    /// <summary>The last applied index.</summary>
    public required ulong AppliedIndex { get; init; }

    /// <summary>The encoded state, for <see cref="QueueState.Join"/>.</summary>
    public required List<byte[]> Parts { get; init; }

    /// <summary>The files that must be synced before the state is stored, with their lengths in it.</summary>
    public List<(PartitionFile File, int LengthBytes)> Unsynced { get; } = [];
}
