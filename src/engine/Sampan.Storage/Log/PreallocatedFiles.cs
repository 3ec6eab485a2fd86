using Sampan.Base;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Log;

/// <summary>
/// The preallocated segments. The writer takes them and returns retired segments. One other thread prepares them: it
/// renames retired segments and writes zeros. The two threads share only slots that are exchanged atomically.
/// </summary>
/// <remarks>
/// Order on disk: retired segments are renamed in ascending order, and each rename is synced before the next one. So
/// the segments that remain after a crash have no gap, and a gap is damage.
/// </remarks>
internal sealed class PreallocatedFiles : IDisposable
{
    private const int SlotCount = 4;

    // Syncs of the log wait while the disk writes or frees this much.
    private const int StepBytes = 1024 * 1024;

    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly int _segmentBytes;
    private readonly PreallocatedFile?[] _slots = new PreallocatedFile?[SlotCount];
    private readonly byte[] _zeros;

    // Recycled segments without a slot. The first one is being deleted, so it may be shorter than a segment.
    private readonly List<PreallocatedFile> _surplus = [];
    private PreallocatedFile? _retired;
    private PreallocatedFile? _unfinished;

    // The files that a thread is working on: one for the writer, several for the preparing thread. If the thread fails,
    // they are closed through these fields (I-61).
    private PreallocatedFile? _taken;
    private List<PreallocatedFile> _recycling = [];
    private long _unfinishedBytes;
    private ulong _lastNumber;
    private bool _isFull;
    private bool _hasLargeBatches;

    /// <summary>Creates an empty pool. New files have numbers above <paramref name="lastNumber"/>.</summary>
    public PreallocatedFiles(IFileSystem files, string directory, int segmentBytes, ulong lastNumber)
    {
        _files = files;
        _directory = directory;
        _segmentBytes = segmentBytes;
        _lastNumber = lastNumber;
        _zeros = new byte[Math.Min(segmentBytes, StepBytes)];
    }

    /// <summary>The number of ready segments. Any thread can read it, and it can change at any time.</summary>
    public int Count
    {
        get
        {
            var count = 0;
            foreach (ref var slot in _slots.AsSpan())
            {
                count += Volatile.Read(ref slot) is null ? 0 : 1;
            }

            return count;
        }
    }

    /// <summary>
    /// Whether a segment could not be created because the disk is full, and not enough segments are ready since then.
    /// Any thread can read it.
    /// </summary>
    public bool IsFull => Volatile.Read(ref _isFull);

    /// <summary>
    /// Whether the log has large batches. New segments then only reserve their space: zeros would double what the disk
    /// writes, to save a small part of each sync. The writer sets it.
    /// </summary>
    public bool HasLargeBatches
    {
        get => Volatile.Read(ref _hasLargeBatches);
        set => Volatile.Write(ref _hasLargeBatches, value);
    }

    /// <summary>Takes a ready segment, or returns null if there is none. Called by the writer.</summary>
    public PreallocatedFile? TryTake()
    {
        foreach (ref var slot in _slots.AsSpan())
        {
            if (Interlocked.Exchange(ref slot, null) is { } preallocated)
            {
                _taken = preallocated;
                return preallocated;
            }
        }

        return null;
    }

    /// <summary>
    /// Creates a segment immediately. The writer calls this if the preparing thread has none ready. If the disk is
    /// full, throws <see cref="StorageFullException"/> and leaves no file. After that, only the preparing thread tries
    /// again, because two threads would use up the free space of each other.
    /// </summary>
    public PreallocatedFile CreateNow()
    {
        if (IsFull)
        {
            throw new StorageFullException(Full);
        }

        PreallocatedFile? preallocated = null;
        try
        {
            _taken = preallocated = Begin();
            for (var bytes = Reserve(preallocated); bytes < _segmentBytes; bytes += _zeros.Length)
            {
                WriteZeros(preallocated, bytes);
            }

            return Finish(preallocated);
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            Volatile.Write(ref _isFull, true);
            Abandon(preallocated);
            throw new StorageFullException(Full, failure);
        }
    }

    /// <summary>Takes back a segment that could not be used. Called by the writer.</summary>
    public void Return(PreallocatedFile preallocated)
    {
        if (!TryAdd(preallocated))
        {
            Abandon(preallocated);
        }
    }

    /// <summary>Returns an unused path for a preallocated segment.</summary>
    public string NextPath() => Path.Combine(_directory, LogFileNames.PreallocatedName(NextNumber()));

    /// <summary>Returns a segment that is no longer in use. Called by the writer, in ascending order.</summary>
    public void Retire(PreallocatedFile segment)
    {
        while (true)
        {
            segment.Next = Volatile.Read(ref _retired);
            if (Interlocked.CompareExchange(ref _retired, segment, segment.Next) == segment.Next)
            {
                return;
            }
        }
    }

    /// <summary>Adds a ready segment. Returns false if there are enough.</summary>
    public bool TryAdd(PreallocatedFile preallocated)
    {
        foreach (ref var slot in _slots.AsSpan())
        {
            if (Interlocked.CompareExchange(ref slot, preallocated, null) is null)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Does one limited step of the preparation. Called by the preparing thread.</summary>
    /// <param name="surplusMax">The number of recycled segments that stay although they have no slot.</param>
    /// <param name="isOpening">Whether the log is being opened, so that none of its writes can be delayed.</param>
    public PreallocationStatus Prepare(int surplusMax, bool isOpening = false)
    {
        if (Interlocked.Exchange(ref _retired, null) is { } retired)
        {
            return TryRecycle(retired) ? PreallocationStatus.Working : PreallocationStatus.NoSpace;
        }

        if (_surplus.Count > 0 && MaybeReduceSurplus(surplusMax))
        {
            return PreallocationStatus.Working;
        }

        if (Count >= LogOptions.PreallocatedMin && _unfinished is null)
        {
            Volatile.Write(ref _isFull, false);
            return PreallocationStatus.Ready;
        }

        try
        {
            PrepareNew(isOpening);
            return PreallocationStatus.Working;
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            Volatile.Write(ref _isFull, true);
            Abandon(_unfinished);
            _unfinished = null;
            return PreallocationStatus.NoSpace;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _taken?.File.Dispose();
        while (TryTake() is { } preallocated)
        {
            preallocated.File.Dispose();
        }

        for (var retired = _retired; retired is not null; retired = retired.Next)
        {
            retired.File.Dispose();
        }

        _unfinished?.File.Dispose();
        foreach (var segment in _recycling.Concat(_surplus))
        {
            segment.File.Dispose();
        }
    }

    // A file system that discards freed blocks would stop the disk for long if it got a whole segment at once.
    private static bool TryShorten(IFile file)
    {
        try
        {
            file.SetLength(Math.Max(0, file.LengthBytes - StepBytes));
            file.SyncData();
            return file.LengthBytes > 0;
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            return false;
        }
    }

    /// <summary>
    /// Recycles retired segments. Returns false if the file system needs space to rename or delete files, and has none.
    /// The remaining segments are then retired again. The next call sorts them together with newly retired ones, so the
    /// order on disk is kept.
    /// </summary>
    private bool TryRecycle(PreallocatedFile newest)
    {
        try
        {
            Recycle(newest);
            return true;
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            _recycling.ForEach(Retire);
            _recycling = [];
            return false;
        }
    }

    private void Recycle(PreallocatedFile newest)
    {
        var all = new List<PreallocatedFile>();
        for (var segment = newest; segment is not null; segment = segment.Next)
        {
            all.Add(segment);
        }

        all.Sort((left, right) => left.Sequence.CompareTo(right.Sequence));
        _recycling = all;
        while (all.Count > 0)
        {
            var path = NextPath();
            _files.Rename(all[0].Path, path);
            _files.SyncDirectory(_directory);
            var recycled = new PreallocatedFile(path, all[0].File);
            if (!TryKeep(recycled))
            {
                _surplus.Add(recycled);
            }

            all.RemoveAt(0);
        }
    }

    // A slot is reserved for the file that is being filled.
    private bool TryKeep(PreallocatedFile segment) => segment.File.LengthBytes == _segmentBytes
        && Count + (_unfinished is null ? 0 : 1) < SlotCount && TryAdd(segment);

    // After a crash, the next start deletes the rest.
    private bool MaybeReduceSurplus(int surplusMax)
    {
        if (TryKeep(_surplus[^1]))
        {
            _surplus.RemoveAt(_surplus.Count - 1);
        }
        else if (_surplus.Count <= surplusMax && _surplus.TrueForAll(one => one.File.LengthBytes == _segmentBytes))
        {
            return false;
        }
        else if (!TryShorten(_surplus[0].File))
        {
            Abandon(_surplus[0]);
            _surplus.RemoveAt(0);
        }

        return true;
    }

    private void PrepareNew(bool isOpening)
    {
        if (_unfinished is null)
        {
            _unfinished = Begin();
            _unfinishedBytes = Reserve(_unfinished);
        }

        if (_unfinishedBytes < _segmentBytes)
        {
            WriteZeros(_unfinished, _unfinishedBytes);
            _unfinishedBytes += _zeros.Length;
        }

        if (_unfinishedBytes >= _segmentBytes)
        {
            var preallocated = Finish(_unfinished);
            _unfinished = null;
            Invariant.Holds(TryAdd(preallocated));
        }
        else if (!isOpening)
        {
            // Otherwise syncs of the log would wait at the end, until the disk has the whole segment.
            _unfinished.File.SyncData();
        }
    }

    private PreallocatedFile Begin()
    {
        var path = Path.Combine(_directory, LogFileNames.Unfinished(NextNumber()));
        return new PreallocatedFile(path, _files.Open(path, FileOpenMode.CreateNew));
    }

    // Returns the number of bytes that need no zeros.
    private long Reserve(PreallocatedFile empty) =>
        HasLargeBatches && empty.File.TryReserve(_segmentBytes) ? _segmentBytes : 0;

    // Writes the zeros instead of only reserving the space, because the first write to a reserved block is slow.
    private void WriteZeros(PreallocatedFile preallocated, long offset)
    {
        var count = (int)Math.Min(_zeros.Length, _segmentBytes - offset);
        preallocated.File.Write(offset, _zeros.AsSpan(0, count));
    }

    private PreallocatedFile Finish(PreallocatedFile unfinished)
    {
        unfinished.File.Sync();
        var path = NextPath();
        _files.Rename(unfinished.Path, path);
        _files.SyncDirectory(_directory);
        return new PreallocatedFile(path, unfinished.File);
    }

    private void Abandon(PreallocatedFile? unfinished)
    {
        if (unfinished is null)
        {
            return;
        }

        unfinished.File.Dispose();
        try
        {
            _files.DeleteFile(unfinished.Path);
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            // Some file systems need space to delete a file. The next start deletes or uses it.
        }
    }

    private string Full => $"there is no space for a segment of {_segmentBytes} bytes in {_directory}";

    private ulong NextNumber() => Interlocked.Increment(ref _lastNumber);
}
