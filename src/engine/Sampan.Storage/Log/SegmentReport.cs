namespace Sampan.Storage.Log;

/// <summary>The result of inspecting a segment.</summary>
internal sealed record SegmentReport
{
    /// <summary>The number of the segment.</summary>
    public required ulong Sequence { get; init; }

    /// <summary>The path of the file.</summary>
    public required string Path { get; init; }

    /// <summary>The length of the file.</summary>
    public required long LengthBytes { get; init; }

    /// <summary>Whether its header is intact. Otherwise, the segment was never opened or is damaged.</summary>
    public required bool IsOpened { get; init; }

    /// <summary>The number of its first batch; 0 without an intact header.</summary>
    public required ulong FirstBatch { get; init; }
}
