using System.Runtime.ExceptionServices;
using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;

namespace Sampan.RocksDb.WriteBack;

/// <summary>
/// Collects batches in a table in memory. A full table is <i>sealed</i>, and is <i>drained</i> into the storage below
/// as one sorted file, while the next table fills. That takes much less CPU time than RocksDB's own buffers. Failures
/// are those of <see cref="RocksDbStorage"/>, but a write can throw the failure of an earlier drain.
/// </summary>
/// <remarks>
/// A crash leaves all batches up to one of them, and a flush loses none, for these reasons:
/// <list type="number">
/// <item>A batch is in one table, and its end is published after all its rows.</item>
/// <item>At most one table is sealed. It is drained in parts, in their order, and each part ends with a batch.</item>
/// <item>The storage below keeps all parts up to one of them, because each is one batch or one file.</item>
/// <item>Until all its parts are stored, a table stays sealed, and readers see it. After a full disk, the next drain
/// repeats the failed part. After any other failure, nothing is written again.</item>
/// </list>
/// The locks are taken in the order of their fields.
/// </remarks>
internal sealed class WriteBackStorage : IRegionStorage, IDisposable
{
    /// <summary>
    /// The number of tables that it keeps: one fills, one is drained, and reads that began before the last drain end
    /// with the third. Only a long scan or a batch that is larger than a table needs a further one.
    /// </summary>
    public const int TablesMax = 3;

    // A smaller share of a table goes through RocksDB's buffers, because small files cause more compactions. But a
    // flush creates a file in any case.
    private const int FileShare = 4;

    // While RocksDB delays batches, a table gets only this share. So writers feel the delay in many short waits.
    private const int ThrottledShare = 16;

    private readonly IIngestingStorage _storage;
    private readonly int _tableBytes;
    private readonly Action<Action> _runInBackground;
    private readonly OpenViews _views;

    // Guards the active table, and the list of tables, in which the one that was taken last is last.
    private readonly Lock _writing = new();
    private readonly List<WriteTable> _tables = [];
    private WriteTable _active;

    // Guards the writes to the storage, and the position up to which it has the rows.
    private readonly Lock _draining = new();
    private long _stored;

    // Set with the first lock, and cleared with the second. The active table is not replaced in between.
    private volatile WriteTable? _sealed;
    private volatile bool _isThrottled;
    private volatile ExceptionDispatchInfo? _failure;

    // Set with both locks.
    private bool _isDisposed;

    /// <summary>Takes over a storage.</summary>
    /// <param name="storage">The storage below.</param>
    /// <param name="tableBytes">The size of the rows of a table.</param>
    /// <param name="runInBackground">Starts a drain. If that is late, a write or a flush does its work.</param>
    public WriteBackStorage(IIngestingStorage storage, int tableBytes, Action<Action> runInBackground)
    {
        _storage = storage;
        _tableBytes = tableBytes;
        _runInBackground = runInBackground;
        _active = TakeTable(neededBytes: 0);
        _views = new OpenViews(new Layers(storage.Freeze(), _active));
    }

    /// <inheritdoc cref="RocksDbStorage.Open"/>
    public static WriteBackStorage Open(RocksDbOptions options) =>
        new(RocksDbStorage.Open(options), options.TableRowBytes, RunOnNewThread);

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var (layers, position) = _views.Acquire();
        try
        {
            return layers.TryRead(key, position, usesDisk: true, out value) == true;
        }
        finally
        {
            layers.Release();
        }
    }

    /// <inheritdoc/>
    public void Write(StorageBatch batch)
    {
        lock (_writing)
        {
            ThrowIfUnusable();
            try
            {
                if (NeedsNewTable(batch))
                {
                    // Here writers wait if the disk is slower than they are.
                    Drain();
                    Seal(WriteTable.SizeOf(batch));
                    _runInBackground(DrainInBackground);
                }

                _active.Append(batch);
                _views.Publish(_active.End);
            }
            catch (Exception failure)
            {
                // Otherwise the next batch would publish a part of this one.
                Remember(failure);
                throw;
            }
        }
    }

    /// <inheritdoc/>
    public IStorageView Freeze() => _views.Open();

    /// <inheritdoc/>
    public long EstimateBytes(in KeyRange range)
    {
        var (layers, _) = _views.Acquire();
        try
        {
            return _storage.EstimateBytes(range) + layers.EstimateTableBytes(range);
        }
        finally
        {
            layers.Release();
        }
    }

    /// <inheritdoc/>
    public void Flush()
    {
        try
        {
            DrainAll();
            _storage.Flush();
        }
        catch (Exception failure)
        {
            Remember(failure);
            throw;
        }
    }

    /// <inheritdoc cref="IIngestingStorage.Compact"/>
    public void Compact(CancellationToken cancellation)
    {
        if (TryDrainAll())
        {
            _storage.Compact(cancellation);
        }
    }

    /// <inheritdoc cref="RocksDbStorage.Dispose"/>
    public void Dispose()
    {
        lock (_writing)
        {
            lock (_draining)
            {
                if (_isDisposed)
                {
                    return;
                }

                TryDrainAll();
                _isDisposed = true;
                _views.Close();
                _storage.Dispose();
            }
        }
    }

    private static void RunOnNewThread(Action work) => _ = Task.Factory.StartNew(
        work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private bool NeedsNewTable(StorageBatch batch)
    {
        if (!_active.HasRoom(batch))
        {
            return true;
        }

        if (_isThrottled && _active.End - _active.Start > _tableBytes / ThrottledShare)
        {
            return true;
        }

        // RocksDB compacts a file with many deletions at once, but only if it has written that file itself. This is no
        // reason for a writer to wait.
        return _active.HasManyDeletions && _sealed is null;
    }

    private void Seal(int neededBytes)
    {
        Invariant.Holds(_sealed is null);
        var full = _active;
        var next = TakeTable(neededBytes);
        next.Restart(full.End);
        _views.Replace(new Layers(_storage.Freeze(), next, full), full.Start);
        _active = next;
        _sealed = full;
    }

    private WriteTable TakeTable(int neededBytes)
    {
        if (neededBytes > _tableBytes)
        {
            return new WriteTable(neededBytes);
        }

        var table = _tables.Find(static one => !one.IsUsed) ?? new WriteTable(_tableBytes);
        _tables.Remove(table);
        _tables.Add(table);
        if (_tables.Count > TablesMax)
        {
            // The garbage collector frees it after the scan that still uses it.
            _tables.RemoveAt(0);
        }

        return table;
    }

    // The next write or flush reports a failure.
    private bool TryDrainAll()
    {
        if (_failure is not null)
        {
            return false;
        }

        try
        {
            DrainAll();
            return true;
        }
        catch (FileSystemException)
        {
            return false;
        }
    }

    private void DrainAll()
    {
        // Writers continue meanwhile. If one of them seals a table afterward, that table has all earlier batches.
        Drain();
        lock (_writing)
        {
            ThrowIfUnusable();
            if (_sealed is null && _active.End > _active.Start)
            {
                Seal(neededBytes: 0);
            }
        }

        Drain(isFlush: true);
    }

    private void DrainInBackground()
    {
        lock (_draining)
        {
            try
            {
                if (!_isDisposed && _failure is null)
                {
                    Drain();
                }
            }
            catch (FileSystemException)
            {
                // A later write or flush throws the same failure, or tries again if the disk was full.
            }
        }
    }

    private void Drain(bool isFlush = false)
    {
        lock (_draining)
        {
            ThrowIfUnusable();
            try
            {
                if (_sealed is { } table)
                {
                    Drain(table, needsFile: isFlush && !_isThrottled && !table.HasManyDeletions);
                }
            }
            catch (Exception failure)
            {
                Remember(failure);
                throw;
            }
        }
    }

    private void Drain(WriteTable table, bool needsFile)
    {
        // A view that is created from now on is not before the end of the table.
        while (_views.FindOldest() is { } position && position < table.End)
        {
            StoreUntil(table, position, needsFile: false);
            _views.Detach(new Layers(_storage.Freeze()), position);
        }

        StoreUntil(table, table.End, needsFile);
        _isThrottled = _storage.IsThrottled;
        _views.Replace(new Layers(_storage.Freeze(), _active), table.End);
        _sealed = null;
    }

    private void StoreUntil(WriteTable table, long position, bool needsFile)
    {
        Invariant.Holds(table.Start <= _stored);
        Invariant.Holds(_stored <= position);
        if (position == _stored)
        {
            return;
        }

        if (needsFile || position - _stored > _tableBytes / FileShare)
        {
            _storage.Ingest(table.ListSorted(_stored, position));
        }
        else
        {
            var batch = new StorageBatch();
            foreach (var change in table.ListInOrder(_stored, position))
            {
                batch.AddShared(change);
            }

            _storage.Write(batch);
        }

        _stored = position;
    }

    private void Remember(Exception failure)
    {
        if (failure is not FileSystemException { Failure: FileFailure.NoSpace })
        {
            _failure ??= ExceptionDispatchInfo.Capture(failure);
        }
    }

    private void ThrowIfUnusable()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _failure?.Throw();
    }
}
