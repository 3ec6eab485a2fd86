namespace Sampan.Ranges;

/// <summary>A stored key that a scan has found.</summary>
/// <param name="Key">The key.</param>
/// <param name="Revision">The revision of its last write.</param>
internal readonly record struct KeyRevision(ReadOnlyMemory<byte> Key, ulong Revision);
