namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Marks a snapshot without state: an <see cref="IDurableStateMachine"/> keeps the state, and the snapshot has only the
/// position, time and configuration that the compacted log no longer contains. It is neither sent nor installed. A
/// snapshot without any file is a different one: it contains an empty state.
/// </summary>
internal static class DurableStateFile
{
    /// <summary>The name of its only file, which is empty.</summary>
    public const string Name = "sampan-durable-state";

    /// <summary>Whether a snapshot with these files contains no state.</summary>
    public static bool Marks(IReadOnlyList<SnapshotFile> files) =>
        files is [{ LengthBytes: 0 } file] && string.Equals(file.Name, Name, StringComparison.Ordinal);
}
