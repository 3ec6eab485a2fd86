using Sampan.Base;
using Sampan.Io;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Faults;
using Sampan.Storage.Log;
using Sampan.Testing.Files;

namespace Sampan.Simulation.Stores;

/// <summary>
/// Damages data on a store's disk. The last batch of the log is exempt: before it is marked as synced, damage to it
/// looks like a torn write (docs/internals/disk-format.md).
/// </summary>
internal sealed class DiskDamage
{
    private const int SectorBytes = 512;
    private const int BlockBytes = 4096;
    private const string LogPath = StoreLifecycle.DataPath + "/log";
    private const string SnapshotPath = StoreLifecycle.DataPath + "/snapshots/";
    private const string IdentityPath = StoreLifecycle.DataPath + "/store.json";

    private readonly SimulatedFileSystem _files;
    private readonly StoreImage _image;
    private readonly SimulatedFileSystem _view;
    private readonly LogInspector _inspector;
    private readonly int _spared;
    private readonly Prng _prng;

    /// <summary>
    /// Creates it for a disk. While the store runs, or after its process was killed in a write, the last batch may not
    /// be synced yet; a power loss would make the one before it the last.
    /// </summary>
    public DiskDamage(SimulatedFileSystem files, StoreImage image, Prng prng, Instant? inUseAt = null)
    {
        _files = files;
        _image = image;
        _prng = prng;
        _spared = inUseAt is null && !image.HasPending ? 1 : 2;

        // Reads use a copy, so that they do not trigger faults planned for the store.
        _view = inUseAt is { } now ? files.Clone().Kill(now) : files.Clone();
        _inspector = new LogInspector(_view, LogPath, image.Incarnation);
    }

    /// <summary>
    /// Whether a disk contains what a kind of damage needs, so that the store is not crashed in vain.
    /// </summary>
    public static bool HasTargets(FaultKind kind, SimulatedFileSystem files) => kind switch
    {
        FaultKind.LogTruncated or FaultKind.SegmentMissing or FaultKind.SegmentsSwapped =>
            files.Tree().Count(path => path.EndsWith(".log", StringComparison.Ordinal)) > 1,
        FaultKind.SnapshotDamaged or FaultKind.SnapshotTruncated or FaultKind.SnapshotMissing
            or FaultKind.SnapshotForeign or FaultKind.SnapshotRotsInUse or FaultKind.NewerSnapshotDamaged =>
            SnapshotFiles(files).Length > 0,
        _ => true,
    };

    /// <summary>Damages the disk; false if it contains nothing suitable.</summary>
    /// <param name="kind">The kind of damage.</param>
    /// <param name="other">The disk of another store, from which data may be copied.</param>
    public bool TryInflict(FaultKind kind, SimulatedFileSystem other) => kind switch
    {
        FaultKind.LogRotsInUse => TryHitEntry(),
        FaultKind.LogBitFlipped => TryHitLog(SectorDamage.FlippedBit),
        FaultKind.LogSectorZeroed => TryHitLog(SectorDamage.Zeroed),
        FaultKind.LogSectorStale => TryHitLog(SectorDamage.Stale),
        FaultKind.WriteMisdirected => TryMisdirect(),
        FaultKind.LogTruncated => TryCut(OldSegments()),
        FaultKind.SegmentMissing => TryDelete(OldSegments()),
        FaultKind.SegmentsSwapped => TrySwap([.. Segments().Select(segment => segment.Path)]),
        FaultKind.SnapshotDamaged or FaultKind.SnapshotRotsInUse => TryFlip(SnapshotFiles(_view)),
        FaultKind.NewerSnapshotDamaged => TryFlip(NewerSnapshots()),
        FaultKind.SnapshotTruncated => TryCut(SnapshotFiles(_view)),
        FaultKind.SnapshotMissing => _prng.Chance(1, 2) ? TryDelete(SnapshotFiles(_view)) : TryDeleteSnapshots(),
        FaultKind.SnapshotForeign => TryReplaceSnapshot(other.Clone()),
        FaultKind.IdentityDamaged => TryFlip(Identity()),
        FaultKind.IdentityMissing => _prng.Chance(1, 2) ? TryCut(Identity()) : TryDelete(Identity()),
        _ => false,
    };

    private bool TryHitLog(SectorDamage damage)
    {
        if (OldBatches() is not { Count: > 0 } places)
        {
            return false;
        }

        var (path, hit) = places[_prng.NextBelow(places.Count)];
        if (!IsThere(path))
        {
            return false;
        }

        var sector = (hit.OffsetBytes / SectorBytes) + _prng.NextBelow(hit.LengthBytes / SectorBytes);
        _files.Damage(path, sector, damage, _prng);
        return true;
    }

    // One of the newest entries, because a running store reads only entries that other stores lack.
    private bool TryHitEntry()
    {
        var entries = OldBatches()
            .SelectMany(place => place.Batch.Records, (place, record) => (place.Path, Record: record))
            .Where(place => place.Record.Kind == RecordKind.Entry)
            .TakeLast(4)
            .ToArray();
        if (entries.Length == 0)
        {
            return false;
        }

        var (path, record) = entries[_prng.NextBelow(entries.Length)];
        if (!IsThere(path))
        {
            return false;
        }

        var offset = record.OffsetBytes + _prng.NextBelow(record.LengthBytes);
        var sector = offset / SectorBytes;
        var bytes = _view.Peek(path).AsSpan((int)sector * SectorBytes, SectorBytes);
        bytes[(int)(offset % SectorBytes)] ^= (byte)(1 << _prng.NextBelow(8));
        _files.Misplace(path, sector, bytes);
        return true;
    }

    // A block of one batch overwrites one of another batch, and its own place keeps the old content.
    private bool TryMisdirect()
    {
        var places = OldBatches();
        if (places.Count < 2)
        {
            return false;
        }

        var (from, written) = places[_prng.NextBelow(places.Count)];
        var (to, hit) = places[_prng.NextBelow(places.Count)];
        var target = hit.OffsetBytes + (_prng.NextBelow(hit.LengthBytes / BlockBytes) * BlockBytes);
        _files.Misplace(
            to, target / SectorBytes, _view.Peek(from).AsSpan((int)written.OffsetBytes, BlockBytes));
        for (var i = 0; i < BlockBytes / SectorBytes; i++)
        {
            _files.Damage(from, (written.OffsetBytes / SectorBytes) + i, SectorDamage.Stale, _prng);
        }

        return true;
    }

    private bool TryFlip(string[] paths)
    {
        // An earlier fault can have truncated the file.
        if (!TryDraw(paths, out var path) || _view.Peek(path).Length == 0)
        {
            return false;
        }

        var sectors = (_view.Peek(path).Length + SectorBytes - 1) / SectorBytes;
        _files.Damage(path, _prng.NextBelow(sectors), SectorDamage.FlippedBit, _prng);
        return true;
    }

    private bool TryCut(string[] paths)
    {
        if (!TryDraw(paths, out var path))
        {
            return false;
        }

        using var file = _files.Open(path, FileOpenMode.ReadWrite);
        if (file.LengthBytes == 0)
        {
            // It was cut before.
            return false;
        }

        file.SetLength(_prng.NextBelow((int)file.LengthBytes));
        file.Sync();
        return true;
    }

    private bool TryDelete(string[] paths)
    {
        if (!TryDraw(paths, out var path))
        {
            return false;
        }

        _files.DeleteFile(path);
        _files.SyncDirectory(DirectoryOf(path));
        return true;
    }

    // All snapshots: the store has a log, but no usable state.
    private bool TryDeleteSnapshots()
    {
        var files = SnapshotFiles(_view).Where(IsThere).ToArray();
        foreach (var path in files)
        {
            _files.DeleteFile(path);
            _files.SyncDirectory(DirectoryOf(path));
        }

        return files.Length > 0;
    }

    private bool TrySwap(string[] paths)
    {
        if (paths.Length < 2)
        {
            return false;
        }

        var first = _prng.NextBelow(paths.Length);
        var second = (first + 1 + _prng.NextBelow(paths.Length - 1)) % paths.Length;
        _files.Rename(paths[first], LogPath + "/swapped");
        _files.Rename(paths[second], paths[first]);
        _files.Rename(LogPath + "/swapped", paths[second]);
        _files.SyncDirectory(LogPath);
        return true;
    }

    // An intact snapshot of another group or other entries replaces one of this store.
    private bool TryReplaceSnapshot(SimulatedFileSystem other)
    {
        if (!TryDraw(SnapshotFiles(_view), out var path) || !TryDraw(SnapshotFiles(other), out var foreign))
        {
            return false;
        }

        var (own, source) = (DirectoryOf(path), DirectoryOf(foreign));
        foreach (var old in SnapshotFiles(_view).Where(file => IsIn(own, file)))
        {
            _files.DeleteFile(old);
        }

        foreach (var copied in SnapshotFiles(other).Where(file => IsIn(source, file)))
        {
            // An already truncated, empty file is not handled above.
            _files.DeleteFile(own + copied[source.Length..]);
            using var file = _files.Open(own + copied[source.Length..], FileOpenMode.CreateNew);
            file.Write(0, other.Peek(copied));
            file.Sync();
        }

        _files.SyncDirectory(own);
        return true;
    }

    private bool TryDraw(string[] paths, out string path)
    {
        path = paths.Length == 0 ? string.Empty : paths[_prng.NextBelow(paths.Length)];
        return IsThere(path);
    }

    // The store may already have deleted the file at its local time.
    private bool IsThere(string path) => _files.Tree().Contains(path, StringComparer.Ordinal);

    private List<(string Path, BatchReport Batch)> OldBatches()
    {
        var places = new List<(string Path, BatchReport Batch)>();
        foreach (var segment in Segments())
        {
            places.AddRange(_inspector.ReadBatches(segment.Sequence)
                .Where(batch => batch.Kind is HeaderKind.Batch or HeaderKind.State)
                .Select(batch => (segment.Path, batch)));
        }

        return places[..Math.Max(0, places.Count - _spared)];
    }

    // Without the last one, where a truncation could remove exactly the last batch.
    private string[] OldSegments() => [.. Segments().SkipLast(1).Select(segment => segment.Path)];

    private List<SegmentReport> Segments() => [.. _inspector.ReadSegments().Where(segment => segment.IsOpened)];

    // Without a log, a store without an identity file is a new one.
    private string[] Identity() => Segments().Count > 0 && _view.FileExists(IdentityPath) ? [IdentityPath] : [];

    private string[] NewerSnapshots()
    {
        var directories = new List<string>();
        foreach (var group in _image.Groups.Values)
        {
            if (group.SupersededMarker is { } newer)
            {
                directories.Add($"{SnapshotPath}{group.Group}/{newer.Last.Index}");
            }
        }

        return [.. SnapshotFiles(_view).Where(file => directories.Exists(directory => IsIn(directory, file)))];
    }

    private static string[] SnapshotFiles(SimulatedFileSystem files) =>
    [
        .. files.Tree().Where(path => path.StartsWith(SnapshotPath, StringComparison.Ordinal) && !path.EndsWith('/')
            && !path.Contains(".tmp", StringComparison.Ordinal) && !path.Contains(".damaged", StringComparison.Ordinal)
            && files.Peek(path).Length > 0),
    ];

    private static bool IsIn(string directory, string path) =>
        path.StartsWith(directory + "/", StringComparison.Ordinal);

    private static string DirectoryOf(string path) => path[..path.LastIndexOf('/')];
}
