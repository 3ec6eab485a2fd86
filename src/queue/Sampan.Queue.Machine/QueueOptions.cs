using Sampan.Base;

namespace Sampan.Queue.Machine;

/// <summary>
/// The sizes and limits of queue regions. The first five decide the contents of files and the results of commands, so
/// they must be equal on all stores and in all releases. Only tests change them.
/// </summary>
internal sealed record QueueOptions
{
    /// <summary>The values of every real store.</summary>
    public static QueueOptions Default { get; } = new()
    {
        FileBytes = 64 << 20,
        IndexIntervalBytes = 256 << 10,
        ProducerLifetime = TimeSpan.FromDays(1),
        ProducersMax = 10_000,
        UploadIdleTime = TimeSpan.FromMinutes(1),
        CheckpointBytes = 16 << 20,
        CheckpointPartitionBytes = 256 << 10,
        CheckpointInterval = TimeSpan.FromMinutes(1),
        OpenFilesMax = 4096,
    };

    /// <summary>A file is closed when its batches have this size.</summary>
    public required int FileBytes { get; init; }

    /// <summary>The distance between the entries of a file's index.</summary>
    public required int IndexIntervalBytes { get; init; }

    /// <summary>How long a partition remembers a producer after its last batch.</summary>
    public required TimeSpan ProducerLifetime { get; init; }

    /// <summary>The most producers that a partition remembers. Above it, the oldest tenth expires early.</summary>
    public required int ProducersMax { get; init; }

    /// <summary>An upload that gets no part for so long is deleted.</summary>
    public required TimeSpan UploadIdleTime { get; init; }

    /// <summary>A checkpoint is due after so many bytes of commands, or a 16th of this in deleted files.</summary>
    public required long CheckpointBytes { get; init; }

    /// <summary>Is added to <see cref="CheckpointBytes"/> for each changed partition, which needs a sync.</summary>
    public required long CheckpointPartitionBytes { get; init; }

    /// <summary>A checkpoint is also due this long after a change.</summary>
    public required TimeSpan CheckpointInterval { get; init; }

    /// <summary>The most files that a store keeps open. It closes the least recently used one.</summary>
    public required int OpenFilesMax { get; init; }

    /// <summary>Checks the values.</summary>
    public void Validate()
    {
        Invariant.Holds(FileBytes is > 0 and <= 1 << 30);
        Invariant.Holds(IndexIntervalBytes > 0);
        Invariant.Holds(ProducerLifetime > TimeSpan.Zero);
        Invariant.Holds(ProducersMax > 0);
        Invariant.Holds(UploadIdleTime > TimeSpan.Zero);
        Invariant.Holds(CheckpointBytes > 0);
        Invariant.Holds(CheckpointPartitionBytes >= 0);
        Invariant.Holds(CheckpointInterval > TimeSpan.Zero);
        Invariant.Holds(OpenFilesMax > 0);
    }
}
