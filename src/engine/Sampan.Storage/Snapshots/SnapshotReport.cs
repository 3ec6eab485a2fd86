using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Snapshots;

/// <summary>The result of inspecting a snapshot's directory.</summary>
internal sealed record SnapshotReport
{
    /// <summary>The group.</summary>
    public required GroupId Group { get; init; }

    /// <summary>The directory.</summary>
    public required string Path { get; init; }

    /// <summary>The description of the snapshot; null if its manifest cannot be read.</summary>
    public required SnapshotMeta? Meta { get; init; }

    /// <summary>The files in the manifest.</summary>
    public required IReadOnlyList<SnapshotFile> Files { get; init; }

    /// <summary>The problem, as a sentence; empty if the manifest is valid and all files match it.</summary>
    public required string Problem { get; init; }

    /// <summary>Whether it is complete according to its name: neither unfinished nor moved aside.</summary>
    public required bool IsComplete { get; init; }

    /// <summary>Whether it contains the state; otherwise the state machine keeps it.</summary>
    public bool HasState => !DurableStateFile.Marks(Files);

    /// <summary>The total size of the files, according to the manifest.</summary>
    public long LengthBytes => Files.Sum(file => file.LengthBytes);
}
