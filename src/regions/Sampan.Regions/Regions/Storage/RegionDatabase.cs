using System.Collections.Concurrent;
using System.Globalization;
using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Machine.State;
using Sampan.Storage.Identity;

namespace Sampan.Regions.Storage;

/// <summary>
/// The database with the regions of a store. It is opened with the first write, or at the start if it exists, so a
/// store without keys needs none. Any thread.
/// </summary>
/// <remarks>
/// While the disk is full, writes wait. After any other failure, the database can no longer be trusted:
/// <see cref="Failed"/> completes, and the store must stop. If the data is damaged, the next start sets it aside.
/// <see cref="FailsAlone"/> makes two exceptions.
/// </remarks>
internal sealed class RegionDatabase : IRegionStorage, IDisposable
{
    private const string DamageMark = "damaged";
    private const string RejectionMark = "differs-";
    private const int CheckStepBytes = 256 * 1024;

    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(1);

    private readonly Func<string, IRegionStorage> _open;
    private readonly TaskCompletionSource<FileSystemException> _failed =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The regions whose keys differ from those of the majority. The values mean nothing.
    private readonly ConcurrentDictionary<GroupId, bool> _rejected = new();

    // Guards the opening, and the creation of marks.
    private readonly Lock _gate = new();
    private volatile IRegionStorage? _opened;
    private (string Folder, IFileSystem Files, TimeProvider Time)? _place;
    private volatile bool _isStopping;
    private volatile string? _damage;
    private int _waitingWrites;
    private long _writtenBytes;

    // An earlier process may have deleted keys.
    private volatile bool _hasDeletions = true;

    /// <summary>A database that <paramref name="open"/> opens in a folder.</summary>
    public RegionDatabase(Func<string, IRegionStorage> open) => _open = open;

    /// <summary>Completes with the reason when the database can no longer be used.</summary>
    public Task<FileSystemException> Failed => _failed.Task;

    /// <summary>
    /// Whether damage and an exceeded disk quota fail only the calls that meet them, so that the store's other parts
    /// continue. The owner then watches <see cref="Damage"/>.
    /// </summary>
    public bool FailsAlone { get; init; }

    /// <summary>The first damage that a call has met; null if there was none.</summary>
    public string? Damage => _damage;

    /// <summary>Whether the owner's last <see cref="Check"/> of all keys has failed.</summary>
    public bool HasFailedCheck { get; set; }

    /// <summary>Whether a call or a check has found damage.</summary>
    public bool IsDamaged => Damage is not null || HasFailedCheck;

    /// <summary>Whether a write waits, because the disk has no space for the database.</summary>
    public bool IsOutOfSpace => Volatile.Read(ref _waitingWrites) > 0;

    /// <summary>The folder of a damaged database that was set aside, if the start has found one.</summary>
    public string? SetAsideFolder { get; private set; }

    /// <summary>How many bytes were written since the start.</summary>
    public long WrittenBytes => Interlocked.Read(ref _writtenBytes);

    /// <summary>Whether keys may have been deleted since the last call of <see cref="MaybeCompact"/>.</summary>
    public bool HasDeletions => _hasDeletions && _opened is not null;

    /// <summary>The data directory of the store.</summary>
    public string DataPath => Path.GetDirectoryName(_place?.Folder) ?? string.Empty;

    /// <summary>
    /// Sets the folder, before all other calls. With <paramref name="opens"/>, opens the database if it exists; a
    /// damaged one is renamed. Throws a <see cref="FileSystemException"/> if the folder cannot be used.
    /// </summary>
    public void Locate(string folder, IFileSystem files, TimeProvider time, bool opens = true)
    {
        _place = (folder, files, time);
        if (opens && files.DirectoryExists(folder))
        {
            // The store locks its directory only afterwards.
            using var held = StoreDirectory.Lock(files, DataPath);
            if (files.FileExists(Path.Combine(folder, DamageMark)) || !TryOpenIntact())
            {
                files.Rename(folder, NamesAside(folder).First(name => !files.DirectoryExists(name)));
                files.SyncDirectory(DataPath);
            }
            else
            {
                ReadRejections(folder, files);
            }
        }

        SetAsideFolder = NamesAside(folder).TakeWhile(files.DirectoryExists).LastOrDefault();
    }

    /// <summary>Makes the next start set the database aside, and get all regions from their leaders.</summary>
    public void MarkDamaged() => Mark(DamageMark);

    /// <summary>Says that the keys of a region differ from those of the majority.</summary>
    public static string DescribeRejection(GroupId region) =>
        $"this copy of region {RegionNumber.Of(region)} differs from that of the majority";

    /// <summary>
    /// Records that the keys of a region differ from those of the majority, also for the next start. Returns false if
    /// that is already known.
    /// </summary>
    public bool MaybeReject(GroupId region)
    {
        if (!MaybeNoteRejection(region))
        {
            return false;
        }

        try
        {
            Mark(MarkOf(region));
        }
        finally
        {
            // The majority has only vouched for this region. The others can have their last intact copy here.
            if (!FailsAlone)
            {
                _failed.TrySetResult(new FileSystemException(
                    $"{DescribeRejection(region)}. Start the store again: it discards this copy, and gets the region "
                    + "from its other copies"));
            }
        }

        return true;
    }

    /// <summary>Returns why this store must not use its keys of a region; null if it may.</summary>
    public string? FindRejection(GroupId region) => _rejected.ContainsKey(region) ? DescribeRejection(region) : null;

    /// <summary>Ends the rejection of a region, after the deletion of its keys is durable.</summary>
    public void ForgetRejection(GroupId region)
    {
        if (_rejected.ContainsKey(region) && _place is var (folder, files, _))
        {
            files.DeleteFile(Path.Combine(folder, MarkOf(region)));
            files.SyncDirectory(folder);
            _rejected.TryRemove(region, out _);
        }
    }

    /// <summary>Reports a failed read, and returns the exception that makes a client ask another store.</summary>
    public RaftException FailRead(FileSystemException failure) =>
        new(RaftErrorCode.Stopped, RequestOutcome.NotApplied, Report(failure).Message, failure);

    /// <summary>Ends the wait for a full disk, so that the store can stop.</summary>
    public void BeginStop() => _isStopping = true;

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        value = default;
        try
        {
            return _opened?.TryRead(key, out value) == true;
        }
        catch (FileSystemException failure)
        {
            throw Report(failure);
        }
    }

    /// <inheritdoc/>
    public void Write(StorageBatch batch)
    {
        while (true)
        {
            try
            {
                Open().Write(batch);
                Interlocked.Add(ref _writtenBytes, batch.SizeBytes);
                for (var i = 0; i < batch.Count && !_hasDeletions; i++)
                {
                    if (batch[i].Kind != StorageChangeKind.Put)
                    {
                        _hasDeletions = true;
                    }
                }

                return;
            }
            catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace && !_isStopping)
            {
                Wait();
            }
            catch (FileSystemException failure)
            {
                throw Report(failure);
            }
        }
    }

    /// <inheritdoc/>
    public IStorageView Freeze() =>
        _opened is { } opened ? new ReportingView(opened.Freeze(), this) : EmptyView.Instance;

    /// <inheritdoc/>
    public long EstimateBytes(in KeyRange range) => _opened?.EstimateBytes(range) ?? 0;

    /// <inheritdoc/>
    public void Flush()
    {
        try
        {
            _opened?.Flush();
        }
        catch (FileSystemException failure) when (failure.Failure != FileFailure.NoSpace)
        {
            throw Report(failure);
        }
    }

    /// <summary>Frees the disk space of deleted keys, and returns false if it was canceled. It can take long.</summary>
    public bool MaybeCompact(CancellationToken cancellation)
    {
        _hasDeletions = false;
        (_opened as CachedStorage)?.Compact(cancellation);
        return !cancellation.IsCancellationRequested;
    }

    /// <summary>
    /// Reads a range of keys, so that the database verifies their checksums. Each step returns the bytes that it has
    /// read, or throws a <see cref="FileSystemException"/>. The store continues, because it may have the last copy.
    /// </summary>
    public IEnumerable<int> Check(KeyRange keys)
    {
        for (KeyRange? rest = keys; rest is { } range && _opened is { } opened;)
        {
            // One view for all steps would keep deleted keys on the disk for hours.
            var bytes = 0;
            using (var view = opened.Freeze())
            using (var cursor = view.ScanOnce(range))
            {
                while (bytes < CheckStepBytes && cursor.Next())
                {
                    bytes += cursor.Key.Length + cursor.Value.Length;
                }

                rest = bytes < CheckStepBytes || !cursor.Next() ? null
                    : keys.IsUnbounded ? KeyRange.From(cursor.Key)
                    : KeyRange.Between(cursor.Key, keys.End);
            }

            yield return bytes;
        }
    }

    /// <summary>Reads all data of a region, and returns whether that has succeeded. It can take long.</summary>
    public bool IsIntact(GroupId region, CancellationToken cancellation)
    {
        try
        {
            return !_rejected.ContainsKey(region)
                && Check(new RegionKeys(region).All).All(_ => !cancellation.IsCancellationRequested);
        }
        catch (FileSystemException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => (_opened as IDisposable)?.Dispose();

    private static IEnumerable<string> NamesAside(string folder) =>
        Enumerable.Range(1, int.MaxValue).Select(number => $"{folder}-{DamageMark}-{number}");

    private static bool IsDamage(FileSystemException failure) =>
        failure.Message.Contains("Corruption", StringComparison.Ordinal);

    // Unlike a full disk, an exceeded quota makes RocksDB refuse all writes until it is opened again.
    private static bool IsOverQuota(FileSystemException failure) =>
        failure.Message.Contains("quota exceeded", StringComparison.OrdinalIgnoreCase);

    private static string MarkOf(GroupId region) =>
        string.Create(CultureInfo.InvariantCulture, $"{RejectionMark}{region.Value}");

    private bool MaybeNoteRejection(GroupId region)
    {
        var isNew = _rejected.TryAdd(region, true);
        if (FailsAlone)
        {
            _damage ??= DescribeRejection(region);
        }

        return isNew;
    }

    private void Mark(string name)
    {
        Invariant.Holds(_place is not null);
        var (folder, files, _) = _place.Value;
        lock (_gate)
        {
            // A replica that has lost all its keys can lack the folder.
            files.CreateDirectory(folder);
            if (!files.FileExists(Path.Combine(folder, name)))
            {
                files.Open(Path.Combine(folder, name), FileOpenMode.CreateNew).Dispose();
                files.SyncDirectory(folder);
            }
        }
    }

    private void ReadRejections(string folder, IFileSystem files)
    {
        foreach (var name in files.List(folder).Where(name => name.StartsWith(RejectionMark, StringComparison.Ordinal)))
        {
            if (ulong.TryParse(name.AsSpan(RejectionMark.Length), CultureInfo.InvariantCulture, out var region))
            {
                MaybeNoteRejection(new GroupId(region));
            }
        }
    }

    private bool TryOpenIntact()
    {
        try
        {
            Open();
            return true;
        }
        catch (FileSystemException failure) when (FailsAlone && IsDamage(failure))
        {
            return false;
        }
        catch (FileSystemException failure)
        {
            throw Report(failure);
        }
    }

    private IRegionStorage Open()
    {
        if (_opened is { } opened)
        {
            return opened;
        }

        lock (_gate)
        {
            Invariant.Holds(_place is not null);
            return _opened ??= _open(_place.Value.Folder);
        }
    }

    // Returns the failure with what to do.
    private FileSystemException Report(FileSystemException failure)
    {
        var isDamaged = IsDamage(failure);
        if (FailsAlone && (isDamaged || IsOverQuota(failure)))
        {
            _damage ??= isDamaged ? failure.Message : null;
            return failure;
        }

        return Fail(failure, isDamaged);
    }

    private FileSystemException Fail(FileSystemException failure, bool isDamaged)
    {
        Invariant.Holds(_place is not null);
        var explained = !isDamaged ? failure : new FileSystemException(
            $"the data of the key-value store is damaged: {failure.Message.TrimEnd('.', ' ')}. Start the store again: "
            + $"it renames the folder to {Path.GetFileName(_place.Value.Folder)}-{DamageMark}-N, and gets its regions "
            + "from their other copies. If there are none, restore the data directory instead",
            failure);
        try
        {
            if (isDamaged)
            {
                MarkDamaged();
            }
        }
        finally
        {
            _failed.TrySetResult(explained);
        }

        return explained;
    }

    private void Wait()
    {
        Invariant.Holds(_place is not null);
        using var isOver = new ManualResetEventSlim();
        using var timer = _place.Value.Time.CreateTimer(
            _ => isOver.Set(), state: null, _retryInterval, Timeout.InfiniteTimeSpan);
        Interlocked.Increment(ref _waitingWrites);
        isOver.Wait();
        Interlocked.Decrement(ref _waitingWrites);
    }
}
