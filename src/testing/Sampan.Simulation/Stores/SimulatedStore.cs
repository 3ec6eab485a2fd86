using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Workloads;
using Sampan.Testing.Files;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Stores;

/// <summary>A store with its disk: it starts, crashes, and restarts with what the disk has kept.</summary>
internal sealed class SimulatedStore
{
    private readonly SimulationWorld _world;
    private readonly Prng _prng;
    private StoreImage _image = new();
    private SimulatedFileSystem _files;
    private StoreLifecycle? _processRun;
    private TimeSpan _wallSkew;
    private bool _losesPowerInCall;
    private bool _hasFailedCalls;
    private bool _needsReboot;
    private bool _isRestored;

    /// <summary>A store with an empty disk.</summary>
    public SimulatedStore(SimulationWorld world, StoreId id, Prng prng)
    {
        _world = world;
        _prng = prng;
        Id = id;
        _files = new SimulatedFileSystem(prng.Fork());
        Speed = new StoreSpeed(world.Options.ElectionTimeout, world.Timeline);
        Speed.Changed = () => _processRun?.Adopt(Speed);
        Timeout = world.Options.ElectionTimeout;
    }

    /// <summary>The store.</summary>
    public StoreId Id { get; }

    /// <summary>Number of its current or last process run.</summary>
    public ulong ProcessRun { get; private set; }

    /// <summary>Whether it runs or starts.</summary>
    public bool IsUp => _processRun is not null;

    /// <summary>Why it cannot start with the disk that it has; null if it can.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Whether its disk was damaged: it may be refused, or fail, at any time.</summary>
    public bool IsDamaged { get; set; }

    /// <summary>Its groups; null while it is down or starts.</summary>
    public IGroupDirectory? Groups => _processRun?.Groups;

    /// <summary>Its process; null while it is down.</summary>
    public SimulatedProcess? Process => _processRun?.Process;

    /// <summary>The state machines of its process run.</summary>
    public SimulatedMachines? Machines => _processRun?.Machines;

    /// <summary>The data of durable state machines on its disk.</summary>
    public MachineDisk MachineDisk { get; private set; } = new();

    /// <summary>Its disk. Each process run has another object.</summary>
    public SimulatedFileSystem Files => _files;

    /// <summary>The model of its log.</summary>
    public StoreImage Image => _image;

    /// <summary>The last warning of this process run.</summary>
    public string LastWarning => Refusal ?? _processRun?.Events.LastWarning ?? string.Empty;

    /// <summary>The speed of its processor and disk.</summary>
    public StoreSpeed Speed { get; }

    /// <summary>The election timeout of its next process run.</summary>
    public TimeSpan Timeout { get; set; }

    /// <summary>The error of its wall clock.</summary>
    public TimeSpan WallSkew
    {
        get => _wallSkew;
        set
        {
            _wallSkew = value;
            _processRun?.SetWall(value);
        }
    }

    /// <summary>Starts it with the content of its disk. It may lose power before it runs.</summary>
    public void Start()
    {
        Invariant.Holds(_processRun is null && Refusal is null);
        ProcessRun++;
        _world.Trace.Add(Id, "starts", $"life {ProcessRun}");
        _hasFailedCalls = false;
        _files.Failing = CallFailing;
        var processRun = new StoreLifecycle(_world, this, _prng, _files);
        _processRun = processRun;
        processRun.SetWall(_wallSkew);
        processRun.Process.Died = () =>
            _world.Plan(processRun.Process.DiedAt, () => EndProcess(processRun, _losesPowerInCall));
        processRun.Begin(() => _world.Started(this));
    }

    /// <summary>Crashes the process; with <paramref name="losesPower"/> the disk loses what was not synced.</summary>
    public void Crash(bool losesPower)
    {
        if (_processRun is { Process.IsAlive: true } processRun)
        {
            processRun.Process.Died = null;
            processRun.Process.Crash();
            EndProcess(processRun, losesPower);
        }
    }

    /// <summary>Crashes the store during one of its next disk calls.</summary>
    public bool CrashAtCall(bool losesPower, int callsMax)
    {
        if (_processRun is not { Process.IsAlive: true })
        {
            return false;
        }

        _losesPowerInCall = losesPower;
        _files.CrashAt(_files.CallCount + 1 + _prng.NextBelow(callsMax), (CrashPoint)_prng.NextBelow(3));
        return true;
    }

    /// <summary>Cancels planned faults.</summary>
    public void Spare()
    {
        Speed.Recover();
        _files.CrashAt(long.MaxValue, CrashPoint.Before);
        _files.ClearFaults();
        _files.CapacityBytes = long.MaxValue;
    }

    /// <summary>
    /// Begins with a restored state instead of an empty disk. A wiped disk must not get the first members again: a real
    /// store would refuse that, because its ID depends on the restored state.
    /// </summary>
    public void Restore()
    {
        _files = RestoredDisk.Write(_world, Id, _image, _prng.Fork());
        _isRestored = true;
    }

    /// <summary>Plans a disk fault; if the store is down, for its next start.</summary>
    public void AddFault(FileFault fault) => _files.AddFault(fault);

    /// <summary>The device fails until a start has failed or the store was restarted.</summary>
    public void LoseDevice() => _files.IsUnavailable = true;

    /// <summary>Limits the free space of its disk; null for no limit.</summary>
    public void LimitSpace(long? bytesMore) =>
        _files.CapacityBytes = bytesMore is { } more ? _files.UsedBytes + more : long.MaxValue;

    /// <summary>Whether the free space of its disk is limited.</summary>
    public bool IsShortOfSpace => _files.CapacityBytes != long.MaxValue;

    /// <summary>Until when it is busy or paused.</summary>
    public Instant BusyUntil => _processRun?.Process.BusyUntil ?? Instant.Zero;

    /// <summary>Pauses all workers.</summary>
    public void Pause(TimeSpan duration) => _processRun?.Process.Pause(duration);

    /// <summary>Pauses all workers and the clock.</summary>
    public void Freeze(TimeSpan duration) => _processRun?.Process.Freeze(duration);

    /// <summary>Pauses one thread.</summary>
    public void PauseThread(TimeSpan duration) => _processRun?.PauseThread(_prng, duration);

    /// <summary>Whether its disk contains what a kind of damage needs.</summary>
    public bool MayHit(FaultKind kind) => Refusal is null && DiskDamage.HasTargets(kind, _files);

    /// <summary>Damages its disk while it is down; false if impossible.</summary>
    /// <param name="kind">What happens.</param>
    /// <param name="other">Another store, from which data may be copied.</param>
    public bool Damage(FaultKind kind, SimulatedStore other)
    {
        if (_processRun is not null || Refusal is not null)
        {
            return false;
        }

        // Planned faults must not affect the damage itself.
        _files.ClearFaults();
        LimitSpace(null);
        var isHit = new DiskDamage(_files, _image, _prng).TryInflict(kind, other._files);
        IsDamaged |= isHit && kind != FaultKind.NewerSnapshotDamaged;
        return isHit;
    }

    /// <summary>Kills its process, and deletes the files below a folder.</summary>
    public void LoseFiles(string folder)
    {
        Crash(losesPower: false);
        IsDamaged = true;
        _files.ClearFaults();
        _files.Tree().Where(path => path.StartsWith(folder, StringComparison.Ordinal) && !path.EndsWith('/')).ToList()
            .ForEach(_files.DeleteFile);
    }

    /// <summary>Damages its disk while it runs; false if impossible.</summary>
    public bool DamageAtRest(FaultKind kind)
    {
        if (Groups is null || !new DiskDamage(_files, _image, _prng, _world.Timeline.Now).TryInflict(kind, _files))
        {
            return false;
        }

        IsDamaged = true;
        return true;
    }

    /// <summary>Whether it bootstraps its initial groups on an empty disk.</summary>
    public bool Bootstraps { get; private set; } = true;

    /// <summary>Whether its disk was ever replaced by an empty one.</summary>
    public bool WasWiped { get; private set; }

    /// <summary>Whether its process was killed in a disk call that has not ended yet.</summary>
    public bool IsDying => _processRun is { Process.IsAlive: false };

    /// <summary>Replaces its disk by an empty one.</summary>
    public void Wipe(bool bootstraps)
    {
        Bootstraps = bootstraps && !_isRestored;
        WasWiped = true;
        _world.Trace.Add(Id, "gets an empty disk");
        Crash(losesPower: false);
        Invariant.Holds(_processRun is null);
        foreach (var checker in _world.Checkers.Values)
        {
            checker.Ended(_image, isLost: true);
        }

        _image = new StoreImage();
        MachineDisk = new MachineDisk();
        _files = new SimulatedFileSystem(_prng.Fork());
        IsDamaged = false;
        Refusal = null;
    }

    /// <summary>The start failed. With a damaged disk the store stays down; otherwise it is restarted.</summary>
    public void StartFailed(StoreLifecycle processRun, Exception cause)
    {
        if (_processRun != processRun)
        {
            // It crashed in the meantime.
            return;
        }

        if (!MayFail(cause))
        {
            throw new SimulationFailedException($"store {Id} could not start: {cause.Message}", cause);
        }

        processRun.Process.Died = null;
        processRun.Process.Crash();
        if (IsDamaged && cause is not (FileSystemException or StorageFullException))
        {
            Refusal = cause.Message;
        }

        EndProcess(processRun, losesPower: false);
    }

    /// <summary>A worker failed, so the store stops.</summary>
    public void WorkerFailed(StoreLifecycle processRun, string worker, Exception cause)
    {
        if (!MayFail(cause))
        {
            throw new SimulationFailedException($"store {Id}: {worker} failed: {cause.Message}", cause);
        }

        // The process exits. The page cache stays, except for what a failed sync lost.
        _world.PlanAfter(TimeSpan.Zero, () =>
        {
            if (_processRun == processRun)
            {
                Crash(losesPower: false);
            }
        });
    }

    /// <summary>
    /// A state machine asks the store to stop. The verdict is a separate event, because the engine catches exceptions
    /// of state machines.
    /// </summary>
    public void PartFailed(string part, Exception cause)
    {
        if (_processRun is { } processRun)
        {
            var mayFail = MayFail(cause);
            _world.PlanAfter(TimeSpan.Zero, () =>
            {
                if (!mayFail || _processRun == processRun)
                {
                    WorkerFailed(processRun, part, cause);
                }
            });
        }
    }

    private bool MayFail(Exception cause) => cause switch
    {
        FileSystemException or StorageFullException => _hasFailedCalls,
        StorageDamagedException or Storage.Identity.StoreRefusedException => IsDamaged,
        _ => false,
    };

    private void CallFailing(FileCall call, FileFailure failure)
    {
        _hasFailedCalls = true;
        _needsReboot |= _world.Part?.NeedsReboot(call) == true;
        _world.FaultCounts.Count((failure, call.Kind) switch
        {
            (FileFailure.NoSpace, _) => FaultKind.DiskFull,
            (FileFailure.Denied, _) => FaultKind.DiskReadOnly,
            (FileFailure.TooManyOpen, _) => FaultKind.TooManyOpen,
            _ when _files.IsUnavailable => FaultKind.DeviceGone,
            (_, FileCallKind.Read) => FaultKind.ReadFailed,
            (_, FileCallKind.Write or FileCallKind.SetLength) => FaultKind.WriteFailed,
            (_, FileCallKind.Sync or FileCallKind.SyncData) => FaultKind.SyncFailed,
            (_, FileCallKind.SyncDirectory) => FaultKind.DirectorySyncFailed,
            _ => FaultKind.RenameFailed,
        }, Id);
        _world.Trace.Add(Id, "call fails", $"{call} {failure}");
    }

    private void EndProcess(StoreLifecycle processRun, bool losesPower)
    {
        if (_processRun != processRun)
        {
            return;
        }

        var wasStarting = processRun.Groups is null;
        processRun.End();
        foreach (var checker in _world.Checkers.Values)
        {
            checker.Ended(_image, isLost: false);
        }

        _processRun = null;
        (losesPower, _needsReboot) = (losesPower || _needsReboot, false);
        var diedAt = processRun.Process.DiedAt;
        _world.Trace.Add(Id, losesPower ? "lost its power" : "died", $"at {diedAt.Ticks / 10_000.0:F4} ms");
        _files = losesPower ? _files.Crash(_prng.Fork(), diedAt) : _files.Kill(diedAt);
        if (_hasFailedCalls && !losesPower)
        {
            // Data lost by a failed sync is also lost for later reads, as after its pages were evicted.
            _files.DropCaches();
        }

        _world.Crashed(this, wasStarting);
    }
}
