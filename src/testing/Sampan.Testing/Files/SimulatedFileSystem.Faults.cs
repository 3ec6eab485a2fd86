using Sampan.Base;
using Sampan.Io;

namespace Sampan.Testing.Files;

/// <content>The common part of all calls: counters, time, faults and planned crashes.</content>
internal sealed partial class SimulatedFileSystem
{
    /// <summary>The number of calls.</summary>
    public long CallCount { get; private set; }

    /// <summary>Called before each call takes effect. It may copy the disk, or crash the simulated store.</summary>
    public Action<FileCall>? Calling { get; set; }

    /// <summary>Called before a call fails, with the kind of failure.</summary>
    public Action<FileCall, FileFailure>? Failing { get; set; }

    /// <summary>The simulated time. If it is null, calls take no time and a sync is final immediately.</summary>
    public IFileTime? Time { get; set; }

    /// <summary>Whether the device is not available. Then every call fails.</summary>
    public bool IsUnavailable { get; set; }

    /// <summary>
    /// The disk space for files. A write that exceeds it is partly executed and fails with
    /// <see cref="FileFailure.NoSpace"/>.
    /// </summary>
    public long CapacityBytes { get; set; } = long.MaxValue;

    /// <summary>Whether a write needs new space even for existing pages, as on btrfs.</summary>
    public bool IsCopyOnWrite { get; set; }

    /// <summary>Whether a power failure can tear a sector. If not, each sector is kept or lost completely.</summary>
    public bool MayTearSectors { get; set; } = true;

    /// <summary>Whether it crashed. Then every call throws <see cref="SimulatedCrashException"/>.</summary>
    public bool HasCrashed { get; private set; }

    /// <summary>The disk space that files use, in pages of 4 KiB, without holes.</summary>
    public long UsedBytes
    {
        get
        {
            var used = 0L;
            Walk(_root, string.Empty, (_, entry) => used += entry is StoredFile file ? file.Live.AllocatedBytes : 0);
            return used;
        }
    }

    /// <summary>No crash can occur before this time.</summary>
    internal Instant Floor => Time?.Floor ?? Instant.Never;

    /// <inheritdoc/>
    DiskUsage? IFileSystem.ReadUsage(string directory) =>
        CapacityBytes == long.MaxValue ? null : new DiskUsage(CapacityBytes, Math.Max(0, CapacityBytes - UsedBytes));

    /// <inheritdoc/>
    long IFileSystem.CountBytes(string directory)
    {
        var bytes = 0L;
        if (FindEntry(directory) is StoredDirectory found)
        {
            Walk(found, string.Empty, (_, entry) => bytes += entry is StoredFile file ? file.Live.AllocatedBytes : 0);
        }

        return bytes;
    }

    /// <summary>Returns the number of calls of a kind.</summary>
    public long CountOf(FileCallKind kind) => _counts[(int)kind];

    /// <summary>Adds a fault. Each fault counts the calls separately.</summary>
    public void AddFault(FileFault fault)
    {
        Invariant.Holds(fault.Nth > 0);
        _faults.Add((fault, fault.Nth));
    }

    /// <summary>Removes all faults, including a device that is not available.</summary>
    public void ClearFaults()
    {
        _faults.Clear();
        IsUnavailable = false;
    }

    /// <summary>
    /// Plans a crash of the process: call number <paramref name="call"/> (see <see cref="CallCount"/>) throws a
    /// <see cref="SimulatedCrashException"/>, and all later calls do too. <see cref="Crash(Prng)"/> returns the disk
    /// that the next process finds.
    /// </summary>
    public void CrashAt(long call, CrashPoint point)
    {
        Invariant.Holds(call > CallCount);
        _crashAtCall = call;
        _crashPoint = point;
    }

    /// <summary>Starts a call: counts it, advances the time, and determines its fault or crash.</summary>
    internal EnteredCall Enter(FileCallKind kind, string path, int sizeBytes = 0)
    {
        ThrowIfDead();
        CallCount++;
        _counts[(int)kind]++;
        var call = new FileCall(CallCount, kind, path, sizeBytes);
        Calling?.Invoke(call);
        ThrowIfDead();
        // The crash is later than planned if the planned call was refused before it had an effect.
        if (CallCount > _crashAtCall || (CallCount == _crashAtCall && _crashPoint == CrashPoint.Before))
        {
            Die();
        }

        var began = Time?.Now ?? Instant.Zero;
        Time?.Spend(call);
        var times = new FileCallTimes(began, Time?.Now ?? Instant.Zero);
        if (IsUnavailable)
        {
            Failing?.Invoke(call, FileFailure.Device);
            throw Failed(FileFailure.Device, NameOf(kind), path, "the device is not available");
        }

        var fault = TakeFault(call);
        if (fault is not null)
        {
            Failing?.Invoke(call, fault.Failure);
        }

        return new EnteredCall(call, times, fault, CallCount == _crashAtCall ? _crashPoint : null);
    }

    /// <summary>Ends a call after its effect: returns, throws its failure, or crashes the process.</summary>
    internal void Leave(EnteredCall call)
    {
        if (call.Crash is not null)
        {
            Die();
        }

        ThrowIfFailed(call);
    }

    /// <summary>Throws the failure of a call, if one is planned.</summary>
    internal static void ThrowIfFailed(EnteredCall call)
    {
        if (call.Fault is { } fault)
        {
            // After a failed sync, the disk cannot be trusted, regardless of the reason. This does not include syncs
            // that did not start.
            var isSync = call.Call.Kind is FileCallKind.Sync or FileCallKind.SyncData or FileCallKind.SyncDirectory;
            throw Failed(
                isSync && !IsWithoutEffect(fault) ? FileFailure.Device : fault.Failure,
                NameOf(call.Call.Kind),
                call.Call.Path,
                $"planned fault: {fault.Failure}");
        }
    }

    /// <summary>Whether a sync with this fault does not start, so that no data is lost.</summary>
    internal static bool IsWithoutEffect(FileFault fault) =>
        fault.Failure is FileFailure.Denied or FileFailure.Unsupported;

    /// <summary>Called when an open file is closed.</summary>
    internal void Closed(string path) => _open.Remove(path);

    /// <summary>Throws an exception if the process has crashed.</summary>
    internal void ThrowIfDead()
    {
        if (HasCrashed)
        {
            throw new SimulatedCrashException("the process that used this file system has crashed");
        }
    }

    /// <summary>Returns the random numbers of a call. They are equal for the same disk and call.</summary>
    internal Prng DrawOf(EnteredCall call) => new(_seed + (ulong)call.Call.Number);

    /// <summary>Returns how many of the bytes fit on the disk.</summary>
    internal int Fitting(StoredFile file, long offset, int length)
    {
        if (CapacityBytes == long.MaxValue)
        {
            return length;
        }

        var room = Math.Max(0, CapacityBytes - UsedBytes);
        while (length > 0 && Demand(file, offset, length) > room)
        {
            // Reduce the length to the previous page boundary.
            length = Math.Max(0, (int)(((offset + length - 1) / FilePages.PageBytes * FilePages.PageBytes) - offset));
        }

        return length;
    }

    private long Demand(StoredFile file, long offset, int length) => IsCopyOnWrite
        ? (((offset + length - 1) / FilePages.PageBytes) - (offset / FilePages.PageBytes) + 1) * FilePages.PageBytes
        : file.Live.Demand(offset, length);

    private static string NameOf(FileCallKind kind) => kind switch
    {
        FileCallKind.SyncData => "fdatasync",
        FileCallKind.Sync or FileCallKind.SyncDirectory => "fsync",
        FileCallKind.SetLength => "ftruncate",
        FileCallKind.CreateDirectory => "mkdir",
        FileCallKind.DeleteFile => "unlink",
        FileCallKind.DeleteDirectory => "rmdir",
        FileCallKind.Exists => "stat",
        FileCallKind.TryLock => "lock",
        FileCallKind.Open => "open",
        FileCallKind.Read => "read",
        FileCallKind.Write => "write",
        FileCallKind.Rename => "rename",
        _ => "list",
    };

    private FileFault? TakeFault(FileCall call)
    {
        FileFault? hit = null;
        for (var i = 0; i < _faults.Count; i++)
        {
            var (fault, left) = _faults[i];
            if (fault.Kind != call.Kind || !call.Path.Contains(fault.PathPart, StringComparison.Ordinal))
            {
                continue;
            }

            _faults[i] = (fault, left - 1);
            hit ??= left == 1 || (left < 1 && fault.IsLasting) ? fault : null;
        }

        return hit;
    }

    private void Die()
    {
        HasCrashed = true;
        throw new SimulatedCrashException("planned crash of the process");
    }
}
