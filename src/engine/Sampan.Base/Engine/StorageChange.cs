namespace Sampan.Engine;

/// <summary>A change of a <see cref="StorageBatch"/>. Its bytes are valid until the batch is cleared.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="Key">The key, or the first one of a range.</param>
/// <param name="Value">The value, or the end of a range (exclusive).</param>
internal readonly record struct StorageChange(
    StorageChangeKind Kind, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);
