using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Tests.Models;

/// <summary>A state that a region can reach, as its snapshot, and what the checks need of it.</summary>
internal sealed class KnownState
{
    public required byte[] Snapshot { get; init; }

    public required RegionReport Report { get; init; }

    /// <summary>The command for the open move.</summary>
    public required ReadOnlyMemory<byte>? Ingest { get; init; }

    /// <summary>By source region.</summary>
    public required MoveOutcome?[] Outcomes { get; init; }

    /// <summary>What a read of each key answers; null if the region does not serve it.</summary>
    public required string?[] Served { get; init; }

    /// <summary>What the storage has for each key, whether it is served or not; null if it is absent.</summary>
    public required string?[] Stored { get; init; }
}
