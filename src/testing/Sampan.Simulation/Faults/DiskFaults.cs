using Sampan.Base;
using Sampan.Io;
using Sampan.Simulation.Network;
using Sampan.Simulation.Stores;
using Sampan.Testing.Files;

namespace Sampan.Simulation.Faults;

/// <summary>
/// Disk faults: errors, full disks, slow disks, lost and damaged data. Data is lost only as far as every group
/// tolerates it. Rare kinds are preferred within a run.
/// </summary>
internal sealed class DiskFaults
{
    private const int TriesMax = 50;

    private static readonly FaultKind[] _failures =
    [
        FaultKind.ReadFailed, FaultKind.WriteFailed, FaultKind.SyncFailed, FaultKind.DirectorySyncFailed,
        FaultKind.RenameFailed, FaultKind.DeviceGone, FaultKind.DiskFull, FaultKind.DiskReadOnly, FaultKind.TooManyOpen,
    ];

    // These need a log with more than one segment.
    private static readonly FaultKind[] _segmentDamages =
        [FaultKind.LogTruncated, FaultKind.SegmentMissing, FaultKind.SegmentsSwapped];

    // Most disks do not contain what these kinds need.
    private static readonly FaultKind[] _scarceDamages =
    [
        .. _segmentDamages, FaultKind.WriteMisdirected, FaultKind.LogRotsInUse, FaultKind.SnapshotDamaged,
        FaultKind.SnapshotTruncated, FaultKind.SnapshotMissing, FaultKind.SnapshotForeign, FaultKind.SnapshotRotsInUse,
        FaultKind.NewerSnapshotDamaged,
    ];

    private static readonly FaultKind[] _damages =
    [
        FaultKind.LogBitFlipped, FaultKind.LogSectorZeroed, FaultKind.LogSectorStale, FaultKind.IdentityDamaged,
        FaultKind.IdentityMissing, FaultKind.DiskWiped,
    ];

    private static readonly FileCallKind[] _changes =
    [
        FileCallKind.Write, FileCallKind.SetLength, FileCallKind.Rename, FileCallKind.CreateDirectory,
        FileCallKind.DeleteFile, FileCallKind.DeleteDirectory,
    ];

    private readonly SimulationWorld _world;
    private readonly Prng _prng;

    /// <summary>Creates it; all disks work.</summary>
    public DiskFaults(SimulationWorld world, Prng prng)
    {
        _world = world;
        _prng = prng;
    }

    /// <summary>Most runs end before many disk faults occur, so runs with disk faults start with one.</summary>
    public void Begin() => _world.PlanAfter(_prng.NextBelow(_world.Options.ElectionTimeout), () =>
    {
        if (_world.HaveFaultsStopped)
        {
            return;
        }

        if (_world.Shape.FailsDisks)
        {
            var kinds = Rarest(_failures);
            Fail(AnyStore(), kinds[0]);
            Fail(AnyStore(), kinds[1]);
        }

        if (_world.Shape.DamagesDisks)
        {
            // Two kinds are planned. The first damage must usually be repaired before the second.
            Damage(AnyStore(), DrawDamage(), TriesMax);
            Damage(AnyStore(), DrawDamage(), TriesMax);
        }
    });

    /// <summary>Injects a fault into a store's disk.</summary>
    public void Act(SimulatedStore store)
    {
        switch (_prng.NextBelow(16))
        {
            case < 3 when _world.Shape.FailsDisks:
                Fail(store, Rarest(_failures)[0]);
                break;
            case < 7 when _world.Shape.DamagesDisks:
                Damage(store, DrawDamage(), TriesMax);
                break;
            case 7 or 8:
                _world.FaultCounts.Count(FaultKind.DiskHung, store.Id);
                store.Speed.HangDisk();
                _world.PlanAfter(TimeSpan.FromMilliseconds(_prng.NextBelow(1500)), store.Speed.Recover);
                break;
            case 9:
                _world.FaultCounts.Count(FaultKind.DeviceHung, store.Id);
                store.Speed.HangDevice(_world.Options.ElectionTimeout * (_prng.NextBetween(10, 50) / 10.0));
                break;
            default:
                _world.FaultCounts.Count(FaultKind.DiskSlow, store.Id);
                store.Speed.SlowDisk(2 << _prng.NextBelow(6));
                _world.PlanAfter(TimeSpan.FromMilliseconds(_prng.NextBelow(1500)), store.Speed.Recover);
                break;
        }
    }

    /// <summary>After the logs have several segments, damages one of them if the run has disk damage.</summary>
    public void ActOnRolled(SimulatedStore store)
    {
        if (_world.Shape.DamagesDisks)
        {
            Damage(store, Rarest(_segmentDamages)[0], TriesMax);
        }
    }

    /// <summary>Makes a disk full after this many more bytes, for a while.</summary>
    public void Fill(SimulatedStore store, long bytesMore)
    {
        store.LimitSpace(bytesMore);
        _world.PlanAfter(TimeSpan.FromMilliseconds(_prng.NextBelow(2000)), () => store.LimitSpace(null));
    }

    // Retries until a store has suitable data and every group tolerates its loss.
    private void Damage(SimulatedStore store, FaultKind kind, int triesLeft)
    {
        if (!_world.HaveFaultsStopped && !TryDamage(store, kind) && triesLeft > 0)
        {
            _world.PlanAfter(
                _world.Options.ElectionTimeout / 10,
                () => Damage(IsInUse(kind) ? AnyLeader() : AnyStore(), kind, triesLeft - 1));
        }
    }

    // A leader reads its log and snapshots for other stores.
    private static bool IsInUse(FaultKind kind) => kind is FaultKind.LogRotsInUse or FaultKind.SnapshotRotsInUse;

    private SimulatedStore AnyLeader() =>
        _world.TryGetLeader(_world.AnyGroup(_prng), out var leader) ? leader.Store : AnyStore();

    private FaultKind DrawDamage() => Rarest(_prng.Chance(2, 3) ? _scarceDamages : _damages)[0];

    private SimulatedStore AnyStore() => _world.Stores[_prng.NextBelow(_world.Stores.Count)];

    private bool TryDamage(SimulatedStore store, FaultKind kind)
    {
        // The loss of the newer of two snapshots does not cost the store.
        var mayHit = kind == FaultKind.NewerSnapshotDamaged ? !store.IsDamaged : DiskLossRules.CanLose(_world, [store]);
        var isHit = mayHit && store.MayHit(kind) && TryInflict(store, kind);
        if (isHit)
        {
            _world.FaultCounts.Count(kind, store.Id);
            if (!store.IsUp && _prng.Chance(1, 2))
            {
                // The first store to return finds no other one that has the missing data.
                _world.Stores.ToList().ForEach(other => other.Crash(losesPower: false));
            }
        }

        return isHit;
    }

    private FaultKind[] Rarest(FaultKind[] kinds) =>
    [
        .. kinds.OrderBy(kind => _world.FaultCounts.Counts.GetValueOrDefault(kind)).ThenBy(_ => _prng.Next()),
    ];

    private void Fail(SimulatedStore store, FaultKind kind)
    {
        // A start uses more kinds of disk calls than a running store, and reads everything.
        if (_prng.Chance(1, 3))
        {
            store.Crash(losesPower: false);
        }

        switch (kind)
        {
            case FaultKind.DeviceGone:
                store.LoseDevice();
                break;
            case FaultKind.DiskFull:
                Fill(store, _prng.NextBelow(1 << _prng.NextBelow(18)));
                break;
            case FaultKind.DiskReadOnly:
                foreach (var change in _changes)
                {
                    store.AddFault(new FileFault { Kind = change, Failure = FileFailure.Denied, IsLasting = true });
                }

                break;
            case FaultKind.TooManyOpen:
                store.AddFault(new FileFault { Kind = FileCallKind.Open, Failure = FileFailure.TooManyOpen });
                break;
            default:
                var isSeldom = kind is FaultKind.RenameFailed or FaultKind.DirectorySyncFailed;
                var later = _prng.NextBelow(1 << _prng.NextBelow(isSeldom ? 2 : 6));
                store.AddFault(new FileFault { Kind = DrawCall(kind), Nth = 1 + later });
                break;
        }
    }

    private FileCallKind DrawCall(FaultKind kind) => kind switch
    {
        FaultKind.ReadFailed => FileCallKind.Read,
        FaultKind.WriteFailed => FileCallKind.Write,
        FaultKind.DirectorySyncFailed => FileCallKind.SyncDirectory,
        FaultKind.RenameFailed => FileCallKind.Rename,
        _ => _prng.Chance(1, 3) ? FileCallKind.Sync : FileCallKind.SyncData,
    };

    private bool TryInflict(SimulatedStore store, FaultKind kind)
    {
        switch (kind)
        {
            case FaultKind.LogRotsInUse:
                return TryRotLog(store);
            case FaultKind.SnapshotRotsInUse when !store.DamageAtRest(kind):
                return false;
            case FaultKind.SnapshotRotsInUse:
                LetOthersAsk(store);
                return true;
            case FaultKind.DiskWiped when store.IsDying:
                return false;
            case FaultKind.DiskWiped:
                store.Wipe(bootstraps: _prng.Chance(1, 3));
                return true;
            default:
                // The damage happens while the store is down, so it crashes first and is restarted.
                store.Crash(losesPower: _prng.Chance(1, 2));
                return store.Damage(kind, AnyStore());
        }
    }

    // A store that was down needs the entries written in the meantime, so one is stopped for a while first.
    private bool TryRotLog(SimulatedStore leader)
    {
        if (!_world.LeadsSome(leader))
        {
            return false;
        }

        if (_world.Stores.Any(store => !store.IsUp))
        {
            return _prng.Chance(1, 3) && leader.DamageAtRest(FaultKind.LogRotsInUse);
        }

        var other = AnyStore();
        if (other != leader)
        {
            other.Crash(losesPower: false);
        }

        return false;
    }

    // Makes other stores request snapshots, which the leader then reads.
    private void LetOthersAsk(SimulatedStore leader)
    {
        foreach (var other in _world.Stores.Where(store => store != leader))
        {
            _world.Network.LeaderVariants.Starve(
                other.Id,
                new StarvationRule { GetsEntries = false, SnapshotsFrom = _world.Timeline.Now, WantsNewest = false });
            _world.PlanAfter(_world.Options.ElectionTimeout, () => _world.Network.LeaderVariants.Stop(other.Id));
        }
    }
}
