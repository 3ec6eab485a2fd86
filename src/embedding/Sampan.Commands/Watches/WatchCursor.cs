namespace Sampan.Watches;

/// <summary>How far a watch has followed a group. The default value matches no journal.</summary>
/// <param name="Journal">The random ID of the leader's record of changes.</param>
/// <param name="Position">A position in that record.</param>
internal readonly record struct WatchCursor(ulong Journal, ulong Position);
