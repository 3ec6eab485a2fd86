using Sampan.Base;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;

namespace Sampan.Storage.Log;

/// <summary>Opens and recycles segments, and makes the recovered log durable.</summary>
internal sealed partial class SegmentedLog
{
    // An existing directory is synced too: after a killed process, its name may only be in the page cache, and
    // everything in the directory depends on it.
    private static void EnsureDirectory(IFileSystem files, string directory)
    {
        files.CreateDirectory(directory);
        files.SyncDirectory(Path.GetDirectoryName(directory) is { Length: > 0 } parent ? parent : ".");
    }

    private static ulong FindLastNumber(IFileSystem files, string directory)
    {
        var last = 0UL;
        foreach (var name in files.List(directory))
        {
            if (LogFileNames.TryPreallocatedName(name, out var number) || LogFileNames.TryUnfinished(name, out number))
            {
                last = Math.Max(last, number);
            }
        }

        return last;
    }

    /// <summary>
    /// Makes the recovered log durable.
    /// <list type="number">
    /// <item>After a killed process, the last batch may only be in the page cache. After a failed sync, the kernel may
    /// mark its pages as clean although the disk never stored them.</item>
    /// <item>Everything that this store sends from now on depends on this batch.</item>
    /// <item>So it is written again with the same bytes, which makes its pages dirty, and synced.</item>
    /// <item>Only then is the sync marker after it written, which permanently replaces a torn next batch. Under the
    /// same sync, it could reach the disk before the batch. After a power failure in between, a torn tail would look
    /// like damage.</item>
    /// </list>
    /// </summary>
    private void Settle(RecoveredLog found)
    {
        if (found.NeverOpened is { } path)
        {
            found.Warnings.Add($"segment {path} was never opened; it is a preallocated segment again");
            _files.Rename(path, _preallocated.NextPath());
        }

        TakePreallocated();
        _files.SyncDirectory(_directory);
        if (_segments.Length == 0)
        {
            OpenSegment(sequence: 1);
        }
        else if (found.NeedsState)
        {
            BeginAgain(found);
        }
        else
        {
            RewriteLast(_segments[^1], found.LastBatchBlock);
        }

        Close(found.ClosedBlock);
        if (_options.PreallocatesFirst)
        {
            PrepareAll(found);
        }
    }

    /// <summary>
    /// Refuses a segment size that is too small for the log, before anything is written. The size may have changed
    /// since the last start. Then a state block may not fit into a segment, now or when the groups reach their maximum
    /// size (I-28), or a live entry may not fit into a batch.
    /// </summary>
    private void RequireSpace(RecoveredLog found)
    {
        var stateBytes = _table.ReservedBytes;
        if (stateBytes > _options.StateBytesLimit)
        {
            throw TooSmall(
                $"every segment repeats the state of all {_table.Groups.Count} groups, which can need up to "
                + $"{stateBytes} bytes, but has space for only {_options.StateBytesLimit}");
        }

        var entryBytes = LogFormat.Padded(found.LargestEntryBytes);
        if (entryBytes > BatchBytesMax)
        {
            throw TooSmall(
                $"the log has an entry of {entryBytes} bytes, but a batch has space for only {BatchBytesMax}");
        }
    }

    private StoreRefusedException TooSmall(string reason) => new(
        StoreRefusal.SegmentsTooSmall,
        $"segments of {_options.SegmentBytes} bytes are too small for the log in {_directory}: {reason}; start the "
        + "store with its previous segment size");

    /// <summary>
    /// Called if the last segment has a header but no state block. It may have the segment size of an earlier process
    /// run, in which the state block does not fit. Because the segment is empty, one with the current size replaces it.
    /// </summary>
    private void BeginAgain(RecoveredLog found)
    {
        var segment = _segments[^1];
        if (segment.LengthBytes == _options.SegmentBytes)
        {
            WriteHeader(segment);
            WriteState();
            return;
        }

        segment.Dispose();
        _files.DeleteFile(segment.Path);
        _files.SyncDirectory(_directory);
        Volatile.Write(ref _segments, _segments[..^1]);
        _nextBlock = found.ClosedBlock;
        OpenSegment(segment.Sequence);
    }

    private void PrepareAll(RecoveredLog found)
    {
        Retire();
        var status = PreallocationStatus.Working;
        while (status == PreallocationStatus.Working)
        {
            status = _preallocated.Prepare(surplusMax: 0, isOpening: true);
        }

        if (status == PreallocationStatus.NoSpace)
        {
            found.Warnings.Add($"there is no space for preallocated segments in {_directory}");
        }
    }

    // Deletes unfinished files, and preallocated segments that have another size or are too many.
    private void TakePreallocated()
    {
        foreach (var name in _files.List(_directory))
        {
            var path = Path.Combine(_directory, name);
            if (LogFileNames.TryUnfinished(name, out _))
            {
                _files.DeleteFile(path);
            }
            else if (LogFileNames.TryPreallocatedName(name, out _))
            {
                var preallocated = new PreallocatedFile(path, _files.Open(path, FileOpenMode.ReadWrite));
                if (preallocated.File.LengthBytes != _options.SegmentBytes || !_preallocated.TryAdd(preallocated))
                {
                    preallocated.File.Dispose();
                    _files.DeleteFile(path);
                }
            }
        }
    }

    private void RewriteLast(Segment segment, int block)
    {
        var reader = new SegmentReader(segment.File, _options.Owner);
        var isSound = reader.TryReadHeader(segment.Sequence, block, out var header)
            && header.IsBatch && header.Batch == _lastBatch;
        Invariant.Holds(isSound && block + header.Blocks == _nextBlock);
        Invariant.Holds(_nextBlock < segment.Blocks, (ulong)_nextBlock, (ulong)segment.Blocks);
        segment.File.Write(OffsetOf(block), reader.ReadBatch(block, header));
        segment.File.SyncData();
        segment.File.Write(OffsetOf(_nextBlock), MarkOf(segment, _lastBatch, _nextBlock));
        segment.File.SyncData();
        _isMarked = true;
    }

    /// <summary>Opens a new segment if the next batch does not fit into the last one.</summary>
    private void EnsureSpace()
    {
        FinishOpening();
        if (_nextBlock + _batch.Blocks < _segments[^1].Blocks)
        {
            return;
        }

        EraseUnfinished();
        var batches = (long)(_lastBatch + 1 - _segments[^1].FirstBatch);
        _preallocated.HasLargeBatches = OffsetOf(_nextBlock) >= batches * LargeBatchBytes;
        OpenSegment(_segments[^1].Sequence + 1);
        var hasSpace = _nextBlock + _batch.Blocks < _segments[^1].Blocks;
        Invariant.Holds(hasSpace, (ulong)_nextBlock, (ulong)_batch.Blocks);
    }

    /// <summary>
    /// Opens a new segment in these steps:
    /// <list type="number">
    /// <item>The last batch of the previous segment is synced.</item>
    /// <item>The name of the new segment is made durable.</item>
    /// <item>Its header is made durable. From now on, everything after that batch in the previous segment is
    /// invalid.</item>
    /// <item>Its state block is made durable. From now on, all earlier segments without live entries can be
    /// removed.</item>
    /// <item>A sync marker for the state block is written to the previous segment, so that recovery notices if the new
    /// segment is missing (I-27).</item>
    /// </list>
    /// Only then can a batch follow that is acknowledged. If a step fails because the disk is full, the next append
    /// continues with it. A crash then leaves the same state as a crash during this step.
    /// </summary>
    private void OpenSegment(ulong sequence)
    {
        Invariant.Holds(sequence <= uint.MaxValue);
        var path = Path.Combine(_directory, LogFileNames.Segment(sequence));
        var preallocated = RenameSpare(path);
        _files.SyncDirectory(_directory);
        _closedBlock = _segments.Length > 0 ? _nextBlock : 0;
        var segment = new Segment(sequence, _lastBatch + 1, preallocated.File, path);
        Volatile.Write(ref _segments, [.. _segments, segment]);
        _opening = OpeningStep.Header;
        FinishOpening();
    }

    private void FinishOpening()
    {
        if (_opening == OpeningStep.Header)
        {
            WriteHeader(_segments[^1]);
            _opening = OpeningStep.State;
        }

        if (_opening == OpeningStep.State)
        {
            WriteState();
            _opening = OpeningStep.Marker;
        }

        if (_opening == OpeningStep.Marker)
        {
            Close(_closedBlock);
            _opening = OpeningStep.None;
        }
    }

    // Gives the name to a spare. One that another program has open is left out until the next start (Windows).
    private PreallocatedFile RenameSpare(string path)
    {
        while (true)
        {
            var spare = _preallocated.TryTake();
            var taken = spare ?? _preallocated.CreateNow();
            try
            {
                _files.Rename(taken.Path, path);
                return taken;
            }
            catch (FileSystemException failure) when (failure.Failure == FileFailure.InUse && spare is not null)
            {
                spare.File.Dispose();
            }
            catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
            {
                // Some file systems need space for a new name.
                _preallocated.Return(taken);
                throw new StorageFullException($"there is no space to rename a segment: {failure.Message}", failure);
            }
        }
    }

    /// <summary>
    /// Replaces the header of a batch that was not written completely by a marker for the last durable one. The marker
    /// must be durable before a new segment gets its name, because this name means that every batch before it was
    /// synced.
    /// </summary>
    private void EraseUnfinished()
    {
        if (_hasUnfinished)
        {
            var segment = _segments[^1];
            WriteBlocks(segment, _nextBlock, MarkOf(segment, _lastBatch, _nextBlock));
            _hasUnfinished = false;
        }
    }

    /// <summary>
    /// Writes a sync marker for the last segment's state block to the previous segment, after its last batch.
    /// </summary>
    private void Close(int block)
    {
        if (block > 0)
        {
            var segment = _segments[^2];
            Invariant.Holds(block < segment.Blocks, (ulong)block, (ulong)segment.Blocks);
            WriteBlocks(segment, block, MarkOf(segment, _segments[^1].FirstBatch, block));
        }
    }

    private void WriteHeader(Segment segment)
    {
        Span<byte> block = stackalloc byte[LogFormat.BlockBytes];
        block.Clear();
        var header = BlockHeader.OfSegment(segment.Sequence, segment.FirstBatch, segment.Blocks);
        header.Write(block, _options.Owner);
        WriteBlocks(segment, block: 0, block);
        _nextBlock = 1;
    }

    private void WriteState()
    {
        Invariant.Holds(_segments[^1].FirstBatch == _lastBatch + 1);
        _state.Clear();
        _table.WriteState(_state);
        WriteBatch(HeaderKind.State, _state);
    }

    private ReadOnlySpan<byte> MarkOf(Segment segment, ulong batch, int block)
    {
        BlockHeader.OfMark(segment.Sequence, batch, (uint)block).Write(_mark, _options.Owner);
        return _mark;
    }

    /// <summary>
    /// Retires the oldest segments that have no live entry and no reader. The state block of the last segment is
    /// durable and repeats all their other records.
    /// </summary>
    private void Retire()
    {
        var count = 0;
        while (count < _segments.Length - 1 && _segments[count].TryRetire())
        {
            count++;
        }

        if (count == 0)
        {
            return;
        }

        var retired = _segments.AsSpan(0, count).ToArray();
        Volatile.Write(ref _segments, _segments[count..]);
        foreach (var segment in retired)
        {
            _preallocated.Retire(new PreallocatedFile(segment.Path, segment.File) { Sequence = segment.Sequence });
        }
    }
}
