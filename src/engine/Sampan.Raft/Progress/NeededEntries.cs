namespace Sampan.Raft.Progress;

/// <summary>The entries that a member still needs.</summary>
/// <param name="FirstIndex">The first of them.</param>
/// <param name="FollowSnapshot">Whether the member gets a snapshot that ends before them, or has just got it.</param>
internal readonly record struct NeededEntries(ulong FirstIndex, bool FollowSnapshot);
