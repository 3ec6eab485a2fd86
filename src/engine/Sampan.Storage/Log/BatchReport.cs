namespace Sampan.Storage.Log;

/// <summary>The result of inspecting a batch or a sync marker.</summary>
internal sealed record BatchReport
{
    /// <summary>The kind of the header.</summary>
    public required HeaderKind Kind { get; init; }

    /// <summary>The number of the batch; for a sync marker, of the batch that it confirms.</summary>
    public required ulong Sequence { get; init; }

    /// <summary>The offset in the file.</summary>
    public required long OffsetBytes { get; init; }

    /// <summary>The size in the file.</summary>
    public required int LengthBytes { get; init; }

    /// <summary>Whether it is intact.</summary>
    public required bool IsSound { get; init; }

    /// <summary>The records, up to the first damaged one.</summary>
    public required IReadOnlyList<RecordReport> Records { get; init; }
}
