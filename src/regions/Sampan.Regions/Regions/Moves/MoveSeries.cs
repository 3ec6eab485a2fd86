using Sampan.Regions.Protocol;

namespace Sampan.Regions.Moves;

/// <summary>The moves of one goal, which follow each other at once. One caller at a time.</summary>
/// <remarks>
/// Clients wait while a chunk is logged and applied, so small ones are better. But each needs three commits, so on slow
/// networks and under heavy load, only large ones move keys fast enough.
/// </remarks>
internal sealed class MoveSeries(TimeProvider time)
{
    private const int BytesMin = 256 << 10;
    private const long BytesPerSecond = 18 << 20;

    private readonly long _begun = time.GetTimestamp();
    private long _plannedBytes;

    /// <summary>The move that the previous one has found; null if the next one must search.</summary>
    public OpenMove? Next { get; set; }

    /// <summary>The key at which a split in halves ends; null if the sizes of both regions decide.</summary>
    public byte[]? MiddleKey { get; init; }

    /// <summary>Returns the size of the next chunk: the smallest one by which the series keeps its speed.</summary>
    public int PlanBytes()
    {
        var behind = (time.GetElapsedTime(_begun).TotalSeconds * BytesPerSecond) - _plannedBytes;
        var bytes = (int)Math.Clamp(behind, BytesMin, ChunkSearch.ChunkBytes);
        _plannedBytes += bytes;
        return bytes;
    }
}
