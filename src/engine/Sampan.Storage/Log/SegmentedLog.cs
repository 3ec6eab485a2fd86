using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;

namespace Sampan.Storage.Log;

/// <summary>
/// The write-ahead log of all groups of a store. It consists of preallocated segments of a fixed size, which are
/// recycled. One batch is one write and one sync. docs/internals/disk-format.md defines the format and the rules of
/// recovery.
/// </summary>
/// <remarks>
/// <para>
/// Threads: one thread, the log writer, calls <see cref="Append"/> and <see cref="MarkIdle"/>. The same or one other
/// thread calls <see cref="Preallocate()"/>. Any thread can call <see cref="Read"/>.
/// </para>
/// <para>
/// Durability: batch n is written after batch n - 1 was synced, or was written again by recovery. So at most one batch
/// can be torn, and it is the last one.
/// </para>
/// <para>
/// Failure: after the first failed call, every later call throws, and nothing is retried, because the contents of the
/// disk are unknown after a failed sync (F1). A full disk is not a failure: appends continue while the last segment and
/// the preallocated ones have space. After that, they are refused without damage until there is space again (I-29).
/// </para>
/// <para>
/// Some file systems do not write in place (btrfs, ZFS, XFS after a reflink copy). There, a write to an existing
/// segment also needs new space, and can fail without it. Such a batch is ignored, and the next append writes to the
/// same position again. This is safe for these reasons:
/// </para>
/// <list type="number">
/// <item>A write that failed was not synced, and nothing was acknowledged.</item>
/// <item>It changed only blocks after the last durable batch. The log stays at this position until a batch is written
/// completely and synced, so at most one batch after the last durable one has a header.</item>
/// <item>So a crash leaves the same state as a crash during a write: recovery cuts the batch, or accepts it if it is
/// complete.</item>
/// <item>Before a new segment gets its name, a marker replaces the header of the unfinished batch
/// (<see cref="EraseUnfinished"/>). Otherwise recovery would find a bad batch before a later segment: damage.</item>
/// <item>A failed sync is final, even if it failed because the disk is full. Thin volumes report this error
/// there.</item>
/// </list>
/// </remarks>
internal sealed partial class SegmentedLog : ILogStorage, IDisposable
{
    private const int ForwardBytes = 256 * 1024;
    private const int ForwardLooksMax = 64 * 1024;
    private const int SegmentsKept = 4;
    private const int LargeBatchBytes = 32 * 1024;

    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly LogOptions _options;
    private readonly StateTable _table;
    private readonly PreallocatedFiles _preallocated;
    private readonly BatchBuffer _batch;
    private readonly BatchBuffer _state;
    private readonly byte[] _mark = new byte[LogFormat.BlockBytes];

    // Published for readers. Never empty, in ascending order and without gaps. Batches are written to the last one.
    private Segment[] _segments;
    private Exception? _failure;

    // Invariant: batch _lastBatch is durable, and the next one starts at _nextBlock of the last segment.
    private ulong _lastBatch;
    private int _nextBlock;
    private bool _isMarked;

    // Whether a part of a batch that was not written completely may be at _nextBlock.
    private bool _hasUnfinished;

    // The next step of opening the last segment, and the block at which the previous segment ends.
    private OpeningStep _opening;
    private int _closedBlock;

    // Whether the last append found no space in a segment that exists. The writer sets it, any thread reads it.
    private bool _isOutOfSpace;

    // Number of the last check of a batch; a batch that was not written is checked again from the start.
    private ulong _checks;

    // The position of copying, which visits the groups and their entries once for each oldest segment.
    private ulong _forwarding;
    private GroupId _forwardGroup;
    private ulong _forwardIndex;
    private long _copyDebtBytes;
    private readonly List<ForwardedEntry> _forwarded = [];
    private readonly List<MovedEntry> _moved = [];

    private SegmentedLog(
        IFileSystem files,
        string directory,
        LogOptions options,
        RecoveredLog found,
        PreallocatedFiles preallocated)
    {
        _files = files;
        _directory = directory;
        _options = options;
        _table = found.Table;
        _segments = [.. found.Segments];
        _lastBatch = found.LastBatch;
        _nextBlock = found.NextBlock;
        _preallocated = preallocated;
        _batch = new BatchBuffer(options.Owner);
        _state = new BatchBuffer(options.Owner);
    }

    /// <inheritdoc/>
    public long BatchBytesMax => _options.BatchBytesMax;

    /// <summary>The size of the next state block. Visits all groups, so it is only for metrics.</summary>
    public long StateBytes => _table.StateBytes;

    /// <inheritdoc/>
    public long StateRoomBytes => _options.StateBytesMax - _table.ReservedBytes;

    /// <inheritdoc/>
    public bool MustSpareRoom => _preallocated.IsFull || Volatile.Read(ref _isOutOfSpace);

    /// <summary>The number of segments. Any thread can read it.</summary>
    public int SegmentCount => Volatile.Read(ref _segments).Length;

    /// <summary>The size of all segments, without preallocated ones. Any thread can read it.</summary>
    public long SizeBytes => Volatile.Read(ref _segments).Sum(segment => segment.LengthBytes);

    /// <summary>The number of the last durable batch. Only for the writer.</summary>
    public ulong LastBatch => _lastBatch;

    /// <summary>
    /// Opens the log in a directory and creates the directory if necessary; its parent must exist. Makes the recovered
    /// data durable and prepares segments. Nothing may be sent and no replica may start before it returns. Throws
    /// <see cref="StorageDamagedException"/> for any damage except a torn tail, and <see cref="StoreRefusedException"/>
    /// if segments of the configured size are too small for the log.
    /// </summary>
    public static SegmentedLog Open(
        IFileSystem files, string directory, LogOptions options, out RecoveredStore recovered)
    {
        options.Validate();
        if (!options.MustExist || files.DirectoryExists(directory))
        {
            // Not created where a log was lost: an operator may move it back, or mount it.
            EnsureDirectory(files, directory);
        }

        var recovery = new LogRecovery(files, directory, options.Owner, FileOpenMode.ReadWrite)
        {
            MustExist = options.MustExist,
        };
        var found = recovery.Run();
        var preallocated = new PreallocatedFiles(
            files, directory, options.SegmentBytes, FindLastNumber(files, directory));
        var log = new SegmentedLog(files, directory, options, found, preallocated);
        var isOpen = false;
        try
        {
            log.RequireSpace(found);
            log.Settle(found);
            recovered = new RecoveredStore
            {
                Groups = found.Groups,
                Records = found.Table.Records,
                Remarks = found.Warnings,
            };
            isOpen = true;
            return log;
        }
        finally
        {
            if (!isOpen)
            {
                log.Dispose();
            }
        }
    }

    /// <inheritdoc/>
    public long Cost(PersistTask task) => BatchBuffer.Cost(task);

    /// <inheritdoc/>
    public long Cost(StoreRecord record) => BatchBuffer.Cost(record);

    /// <inheritdoc/>
    public long StateCost(StoreRecord record) => record.Kind == StoreRecordKind.BootstrapMark
        ? LogFormat.ReplicaBytesMax + BatchBuffer.Cost(record)
        : LogFormat.ReplicaBytesMax;

    /// <inheritdoc/>
    public void Append(ReadOnlySpan<PersistTask> tasks, ReadOnlySpan<StoreRecord> records)
    {
        ThrowIfFailed();
        try
        {
            AppendBatch(tasks, records);
        }
        catch (StorageFullException)
        {
            // Reset when the caller's next attempt succeeds, which it makes at intervals.
            Volatile.Write(ref _isOutOfSpace, true);
            throw;
        }
        catch (Exception failure)
        {
            Fail(failure);
            throw;
        }
    }

    /// <inheritdoc/>
    public void MarkIdle()
    {
        ThrowIfFailed();
        if (_isMarked || _opening != OpeningStep.None)
        {
            return;
        }

        // Not synced, because nothing depends on this marker. It only reduces the cases in which damage looks like a
        // torn tail.
        var segment = _segments[^1];
        Invariant.Holds(_nextBlock < segment.Blocks, (ulong)_nextBlock, (ulong)segment.Blocks);
        try
        {
            segment.File.Write(OffsetOf(_nextBlock), MarkOf(segment, _lastBatch, _nextBlock));
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            // The marker is optional. The next batch gets another one.
            return;
        }
        catch (Exception failure)
        {
            Fail(failure);
            throw;
        }

        _isMarked = true;
    }

    /// <summary>
    /// Writes a sync marker when the store stops, after all workers stopped, because the last batch may be stored for a
    /// long time. Does nothing if the log has failed.
    /// </summary>
    public void MarkEnd()
    {
        if (Volatile.Read(ref _failure) is not null)
        {
            return;
        }

        try
        {
            MarkIdle();
        }
        catch (FileSystemException)
        {
            // The store has stopped, and nothing depends on the marker.
        }
    }

    /// <summary>
    /// Does one limited step of the preparation of segments: renames recycled ones, or writes zeros. One worker, not
    /// the log writer, should call it until it returns <see cref="PreallocationStatus.Ready"/>, and again when
    /// <see cref="SegmentCount"/> changed or the disk may have space again. Without these calls, no segment is
    /// recycled, and the writer creates each new segment during an append, until the disk is full.
    /// </summary>
    public PreallocationStatus Preallocate() => Preallocate(surplusMax: 0);

    /// <summary>The same, but keeps up to this number of additional recycled segments for later use.</summary>
    public PreallocationStatus Preallocate(int surplusMax)
    {
        ThrowIfFailed();
        try
        {
            return _preallocated.Prepare(surplusMax);
        }
        catch (Exception failure)
        {
            Fail(failure);
            throw;
        }
    }

    /// <summary>Closes the files. All appended data is already durable.</summary>
    public void Dispose()
    {
        foreach (var segment in _segments)
        {
            segment.Dispose();
        }

        _preallocated.Dispose();
    }

    private void AppendBatch(ReadOnlySpan<PersistTask> tasks, ReadOnlySpan<StoreRecord> records)
    {
        _batch.Clear();
        foreach (var task in tasks)
        {
            _batch.Add(task);
        }

        foreach (var record in records)
        {
            _batch.Add(record);
        }

        if (_batch.Records == 0)
        {
            return;
        }

        Invariant.Holds(_batch.BodyBytes <= BatchBytesMax, (ulong)_batch.BodyBytes, (ulong)BatchBytesMax);
        EnsureSpace();
        Check(tasks, records);
        var start = WriteBatch(HeaderKind.Batch, _batch);
        Volatile.Write(ref _isOutOfSpace, false);
        Take(tasks, records, start);
        Retire();
        _copyDebtBytes += _batch.BodyBytes;
        if (_copyDebtBytes >= ForwardStepBytes && IsForwardDue && HasSpaceToCopy)
        {
            _copyDebtBytes = 0;
            MaybeForward();
        }
    }

    private static long OffsetOf(int block) => (long)block * LogFormat.BlockBytes;

    /// <summary>Asserts, before anything is written, that recovery would accept the batch.</summary>
    private void Check(ReadOnlySpan<PersistTask> tasks, ReadOnlySpan<StoreRecord> records)
    {
        _checks++;
        foreach (var task in tasks)
        {
            if (task.NeedsWrite)
            {
                PendingOf(task.Group).Take(task);
            }
        }

        foreach (var record in records)
        {
            if (record.Group.Value > 0)
            {
                PendingOf(record.Group).Take(record);
            }
        }
    }

    private PendingGroup PendingOf(GroupId id)
    {
        var group = _table.GetOrAdd(id);
        group.Pending.Begin(group, _checks);
        return group.Pending;
    }

    /// <summary>
    /// Writes the buffer as the next batch, syncs it and returns its offset. If the disk is full, throws
    /// <see cref="StorageFullException"/> and can be called again.
    /// </summary>
    private long WriteBatch(HeaderKind kind, BatchBuffer buffer)
    {
        var segment = _segments[^1];
        var block = _nextBlock;
        var batch = _lastBatch + 1;
        // One block after the last batch is always free for the sync marker.
        Invariant.Holds(block + buffer.Blocks < segment.Blocks, (ulong)block, (ulong)segment.Blocks);
        _hasUnfinished = true;
        WriteBlocks(segment, block, buffer.Seal(kind, segment.Sequence, batch, block));
        _hasUnfinished = false;
        _lastBatch = batch;
        _nextBlock = block + buffer.Blocks;
        _isMarked = false;
        return OffsetOf(block);
    }

    /// <summary>Writes and syncs blocks of a segment.</summary>
    private static void WriteBlocks(Segment segment, int block, ReadOnlySpan<byte> bytes)
    {
        try
        {
            segment.File.Write(OffsetOf(block), bytes);
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            throw new StorageFullException(
                $"the file system has no space to change an existing file: {failure.Message}", failure);
        }

        segment.File.SyncData();
    }

    /// <summary>Called when the batch is durable. Changes the state table and the indexes as recovery would.</summary>
    private void Take(ReadOnlySpan<PersistTask> tasks, ReadOnlySpan<StoreRecord> records, long start)
    {
        var segment = _segments[^1];
        var offset = start + LogFormat.HeaderBytes;
        foreach (var task in tasks)
        {
            if (task.NeedsWrite)
            {
                offset = Take(task, segment, offset);
            }
        }

        foreach (var record in records)
        {
            offset += BatchBuffer.Cost(record);
            if (!_table.TryTake(record))
            {
                Take(record);
            }
        }

        Invariant.Holds(offset == start + LogFormat.HeaderBytes + _batch.BodyBytes);
    }

    private long Take(PersistTask task, Segment segment, long offset)
    {
        var group = _table.GetOrAdd(task.Group);
        if (task.HardState is { } state)
        {
            group.Persist(state);
            offset += LogFormat.HardStateBytes;
        }

        if (task.Snapshot is { } snapshot)
        {
            offset += LogFormat.Padded(LogFormat.RecordHeaderBytes + RecordCodec.SnapshotBytes(snapshot));
            if (task.KeepsLog)
            {
                group.Mark(snapshot);
            }
            else
            {
                group.Install(snapshot);
                LoseAll(group);
            }
        }

        foreach (var entry in task.Entries)
        {
            if (entry.Index <= group.Last.Index)
            {
                Lose(group.Index.View, new IndexRange(entry.Index, group.Last.Index + 1));
                group.Index.TruncateFrom(entry.Index);
            }

            var length = LogFormat.EntryHeaderBytes + entry.Payload.Length;
            var location = new EntryLocation((uint)segment.Sequence, (uint)offset, length);
            group.Append(entry.Id, entry.TimeTicks);
            group.Index.Append(location);
            segment.AddLive(location);
            offset = location.EndOffset;
        }

        return offset;
    }

    private void Take(StoreRecord record)
    {
        var group = _table.GetOrAdd(record.Group);
        switch (StateTable.Apply(record, group))
        {
            case LogEffect.Compacted:
                var view = group.Index.View;
                Lose(view, new IndexRange(view.FirstIndex, group.Base.Index + 1));
                group.Index.CompactTo(group.Base.Index + 1);
                break;
            case LogEffect.Dropped:
                LoseAll(group);
                break;
        }
    }

    private void LoseAll(GroupState group)
    {
        var view = group.Index.View;
        Lose(view, new IndexRange(view.FirstIndex, view.EndIndex));
        group.Index.Reset(group.Last.Index + 1);
    }

    private void Lose(IndexView view, IndexRange range)
    {
        for (var index = range.FirstIndex; index < range.EndIndex; index++)
        {
            var location = view[index];
            SegmentOf(_segments, location).RemoveLive(location);
        }
    }

    private static Segment SegmentOf(Segment[] segments, EntryLocation location)
    {
        var position = location.Segment - segments[0].Sequence;
        Invariant.Holds(position < (ulong)segments.Length, position, (ulong)segments.Length);
        return segments[position];
    }

    private void ThrowIfFailed()
    {
        if (Volatile.Read(ref _failure) is { } failure)
        {
            // Several threads use the log, and any of them may be the first to report why the store stops.
            throw failure is FileSystemException
                ? new FileSystemException(failure.Message, failure)
                : new FileSystemException(
                    FileFailure.Device, "use", _directory, $"the log failed before: {failure.Message}");
        }
    }

    private void Fail(Exception failure) => Interlocked.CompareExchange(ref _failure, failure, null);
}
