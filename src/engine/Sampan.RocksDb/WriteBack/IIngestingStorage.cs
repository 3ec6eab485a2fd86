using Sampan.Engine;

namespace Sampan.RocksDb.WriteBack;

/// <summary>The storage below a <see cref="WriteBackStorage"/>, which is its only writer.</summary>
internal interface IIngestingStorage : IRegionStorage, IDisposable
{
    /// <summary>Whether batches are delayed, because compactions are behind. <see cref="Ingest"/> is not.</summary>
    bool IsThrottled { get; }

    /// <summary>
    /// Like a batch and a flush, for at least one change. The deletions of ranges come first. The other changes follow
    /// in the order of their keys, with one for each key.
    /// </summary>
    void Ingest(IEnumerable<StorageChange> sorted);

    /// <summary>
    /// Returns the disk space of deleted and overwritten values, unless a view still has them. It can write the whole
    /// database again, and returns early if it is canceled or the disk is full. One caller at a time.
    /// </summary>
    void Compact(CancellationToken cancellation);
}
