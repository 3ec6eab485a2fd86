namespace Sampan.Mvcc;

/// <summary>A key and value as stored in the trees, for snapshots.</summary>
internal readonly record struct StoredPair(bool IsHistory, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)
{
    /// <summary>The lease of a live version; 0 if it has none, and for an older version.</summary>
    public long LiveLease => IsHistory ? 0 : VersionRecord.Lease(Value.Span);
}
