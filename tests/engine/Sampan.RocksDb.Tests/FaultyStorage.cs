using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;
using Sampan.RocksDb.WriteBack;

namespace Sampan.RocksDb.Tests;

/// <summary>A storage below a <see cref="WriteBackStorage"/> that counts writes and can fail. Any thread.</summary>
internal sealed class FaultyStorage(IRegionStorage storage) : IIngestingStorage
{
    // Guards the storage.
    private readonly Lock _gate = new();

    /// <summary>Runs before each write and flush, and returns how that fails; null if it succeeds.</summary>
    public Func<FileFailure?> Fault { get; set; } = () => null;

    /// <summary>Gets each batch that is written.</summary>
    public Action<StorageBatch>? OnBatch { get; set; }

    /// <inheritdoc/>
    public bool IsThrottled { get; set; }

    /// <summary>The number of batches.</summary>
    public int Batches { get; private set; }

    /// <summary>The number of sorted files.</summary>
    public int Files { get; private set; }

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
        throw new NotSupportedException("Only a view fits the tables.");

    /// <inheritdoc/>
    public void Write(StorageBatch batch)
    {
        MaybeFail();
        lock (_gate)
        {
            storage.Write(batch);
            Batches++;
            OnBatch?.Invoke(batch);
        }
    }

    /// <inheritdoc/>
    public void Ingest(IEnumerable<StorageChange> sorted)
    {
        MaybeFail();
        lock (_gate)
        {
            Files++;
            if (storage is IIngestingStorage real)
            {
                real.Ingest(sorted);
                return;
            }

            storage.Write(ToBatch(sorted));
            storage.Flush();
        }
    }

    /// <inheritdoc/>
    public IStorageView Freeze()
    {
        lock (_gate)
        {
            return storage.Freeze();
        }
    }

    /// <inheritdoc/>
    public long EstimateBytes(in KeyRange range)
    {
        lock (_gate)
        {
            return storage.EstimateBytes(range);
        }
    }

    /// <inheritdoc/>
    public void Flush()
    {
        MaybeFail();
        lock (_gate)
        {
            storage.Flush();
        }
    }

    /// <inheritdoc/>
    public void Compact(CancellationToken cancellation) => (storage as IIngestingStorage)?.Compact(cancellation);

    /// <inheritdoc/>
    public void Dispose() => (storage as IDisposable)?.Dispose();

    private static StorageBatch ToBatch(IEnumerable<StorageChange> sorted)
    {
        var batch = new StorageBatch();
        foreach (var change in sorted)
        {
            if (batch.Count > 0 && batch[^1] is { Kind: not StorageChangeKind.DeleteRange } previous)
            {
                Assert.NotEqual(StorageChangeKind.DeleteRange, change.Kind);
                Assert.True(previous.Key.Span.SequenceCompareTo(change.Key.Span) < 0, "the keys ascend");
            }

            batch.AddShared(change);
        }

        Assert.NotEqual(0, batch.Count);
        return batch;
    }

    private void MaybeFail()
    {
        if (Fault() is { } failure)
        {
            throw new FileSystemException(failure, "write", "regions", "a fault of the test");
        }
    }
}
