namespace Sampan.Durability;

/// <summary>A file of a checkpoint.</summary>
/// <param name="Name">Its name in the directory of the checkpoint.</param>
/// <param name="LengthBytes">Its length.</param>
/// <param name="IsImmutable">See <see cref="IDurableState.IsImmutable"/>.</param>
/// <param name="Hash">The SHA-256 of its content.</param>
internal readonly record struct CheckpointFile(string Name, long LengthBytes, bool IsImmutable, byte[] Hash);
