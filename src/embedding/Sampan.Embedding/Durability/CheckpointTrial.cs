using Sampan.Guarding;

namespace Sampan.Durability;

/// <summary>
/// Holds back the first compaction of a replica's log until its state has written a usable checkpoint. After that
/// compaction, nothing else could give a new member the state. Only the thread that applies commands changes it.
/// </summary>
internal sealed class CheckpointTrial(ReplicaTrust trust, TimeProvider time)
{
    private static readonly TimeSpan _retryDelay = TimeSpan.FromMinutes(1);

    private CheckpointWriter? _running;
    private long? _begunAt;
    private bool _isWanted;

    /// <summary>Whether a checkpoint should begin. Other threads may see it late.</summary>
    public bool IsDue => _isWanted && trust.Facts.IsCheckpointUntried && _running?.Prepared.IsCompleted != false
        && (_begunAt is not { } last || time.GetElapsedTime(last) >= _retryDelay);

    /// <summary>Answers the engine, which wants to compact the log.</summary>
    public bool AllowsCompaction()
    {
        _isWanted = true;
        return !trust.Facts.IsCheckpointUntried;
    }

    /// <summary>Follows a checkpoint, whose files are deleted afterward.</summary>
    public void Follow(CheckpointWriter writer)
    {
        _running = writer;
        _begunAt = time.GetTimestamp();
        writer.Abandon();
    }
}
