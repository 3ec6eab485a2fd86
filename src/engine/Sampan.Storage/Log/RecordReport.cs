using Sampan.Model;

namespace Sampan.Storage.Log;

/// <summary>
/// The result of inspecting a record. <paramref name="Position"/> is that of an entry, otherwise zero.
/// <paramref name="OffsetBytes"/> is relative to the start of the file.
/// </summary>
internal readonly record struct RecordReport(
    RecordKind Kind, GroupId Group, LogId Position, long OffsetBytes, int LengthBytes);
