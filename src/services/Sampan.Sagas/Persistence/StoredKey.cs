namespace Sampan.Persistence;

/// <summary>The value of a key.</summary>
/// <param name="Value">The value.</param>
/// <param name="Revision">The revision of its last write.</param>
/// <param name="ExpiresAt">When it expires, by the clock of the cluster; null if never.</param>
internal readonly record struct StoredKey(ReadOnlyMemory<byte> Value, ulong Revision, DateTimeOffset? ExpiresAt);
