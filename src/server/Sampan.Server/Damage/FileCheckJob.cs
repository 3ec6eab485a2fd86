using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Hosting;
using Sampan.Storage;

namespace Sampan.Server.Damage;

/// <summary>
/// Slowly reads this member's files, so that damage is found while other members still have intact copies. Queue
/// regions record their own damage. Any thread.
/// </summary>
internal sealed class FileCheckJob(StoreHost host, QueueStore queue, IFileSystem files, ILogger logger)
{
    // With the pause, this gives at most 8 MiB or 128 small files per second.
    private const int RoundBytes = 2 << 20, FileBytesMin = 64 << 10;

    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(250), _idlePause = TimeSpan.FromMinutes(1);

    private long? _begun;

    // Guards the following fields.
    private readonly Lock _gate = new();
    private (long Bytes, long Passes) _progress;
    private DamagedPath[] _damaged = [];

    /// <summary>The bytes that were read, and the number of completed checks of all files.</summary>
    public (long Bytes, long Passes) Progress
    {
        get
        {
            lock (_gate)
            {
                return _progress;
            }
        }
    }

    /// <summary>The damage outside of queue regions. Only the job replaces it.</summary>
    public IReadOnlyList<DamagedPath> Damaged
    {
        get
        {
            lock (_gate)
            {
                return _damaged;
            }
        }

        private set
        {
            lock (_gate)
            {
                _damaged = [.. value];
                queue.Regions.Database.HasFailedCheck = value.Any(one => one.Kind == DamageKind.Keys);
            }
        }
    }

    /// <summary>Declares the job. The first check begins soon, because a restart forgets the known damage.</summary>
    public StoreJob[] DeclareJobs(TimeSpan interval)
    {
        var job = StoreJob.Every(interval < _idlePause ? interval : _idlePause, "check files", stopping =>
            _begun is { } begun && host.Time.GetElapsedTime(begun) < interval
                ? Damaged.Count > 0 ? ReplaceSnapshotsAsync(stopping) : Task.CompletedTask
                : CheckAsync(stopping));
        return interval > TimeSpan.Zero ? [job with { IsDelayed = true, IsOptional = true }] : [];
    }

    /// <summary>Checks all files once. One caller at a time.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        _begun = host.Time.GetTimestamp();
        using var steps = CheckAll().GetEnumerator();
        while (await UseDiskAsync(() => RunRound(steps)).ConfigureAwait(false))
        {
            await Task.Delay(_pause, host.Time, stopping).ConfigureAwait(false);
        }

        await ReplaceSnapshotsAsync(stopping).ConfigureAwait(false);
        lock (_gate)
        {
            _progress.Passes++;
        }
    }

    // The state in memory is intact, and can be the last copy. A new snapshot needs one entry after the damaged one.
    private async Task ReplaceSnapshotsAsync(CancellationToken stopping)
    {
        foreach (var damaged in Damaged.Where(one => one.Kind == DamageKind.Snapshot))
        {
            if (host.ReplicaOf(damaged.Group) is { } group)
            {
                // After a failure, the damage stays listed, and the job tries again.
                await group.TakeSnapshotAsync(stopping).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await UseDiskAsync(MaybeForgetDeleted).ConfigureAwait(false);
    }

    private LiveFileCheck OpenStored() => new(files, queue.DataPath, host.Store.Identity.Incarnation);

    private Task<bool> UseDiskAsync(Func<bool> use) => host.RunBlockingAsync("file-check", use);

    // Returns whether steps remain.
    private bool RunRound(IEnumerator<int> steps)
    {
        MaybeForgetDeleted();
        for (var cost = 0L; cost < RoundBytes; cost += Math.Max(steps.Current, FileBytesMin))
        {
            if (!steps.MoveNext())
            {
                return false;
            }

            lock (_gate)
            {
                _progress.Bytes += steps.Current;
            }
        }

        return true;
    }

    private IEnumerable<int> CheckAll()
    {
        var stored = OpenStored();

        // On Windows, the store could not rename the folder of a snapshot while the check has a file open in it.
        var snapshots = OperatingSystem.IsWindows() ? [] : stored.OfSnapshots();
        var keys = new DamagedPath(DamageKind.Keys, Path.Combine(queue.DataPath, "regions"));
        IEnumerable<Func<IEnumerable<int>>> parts =
        [
            // In a fixed order, a member that restarts often would never reach its last regions.
            () => queue.Machines.Machines.OrderBy(_ => host.NextRandom()).SelectMany(one => one.Upkeep.Check()),
            () => Check(keys, queue.Regions.Database.Check(KeyRange.All)),
            () => snapshots.SelectMany(one => Check(new(DamageKind.Snapshot, one.Path, one.Group), one.Steps)),
            () => stored.OfLog().SelectMany(one => Check(new(DamageKind.Log, one.Path), one.Steps)),
        ];
        return parts.SelectMany(part => part());
    }

    private IEnumerable<int> Check(DamagedPath subject, IEnumerable<int> check)
    {
        using var steps = check.GetEnumerator();
        var bytes = 0;
        while (TryStep(subject, steps))
        {
            // The small batches of a log must not cost as much as files.
            if ((bytes += steps.Current) >= FileBytesMin)
            {
                yield return bytes;
                bytes = 0;
            }
        }

        yield return bytes;
    }

    private bool TryStep(DamagedPath subject, IEnumerator<int> steps)
    {
        try
        {
            if (steps.MoveNext())
            {
                return true;
            }

            Damaged = [.. Damaged.Except([subject])];
        }
        catch (StorageDamagedException damage)
        {
            Report(subject, damage.Message);
        }
        catch (FileSystemException failure) when (failure.Failure is FileFailure.TooManyOpen or FileFailure.InUse)
        {
            // This says nothing about the file. The next check reads it again.
        }
        catch (FileSystemException failure)
        {
            Report(subject, failure.Message);
        }

        return false;
    }

    private void Report(DamagedPath subject, string problem)
    {
        if (Exists(subject))
        {
            Damaged = [.. Damaged.Union([subject])];
            Log.FileDamaged(logger, subject.Path, problem);
        }
    }

    private bool MaybeForgetDeleted()
    {
        var before = Damaged.Count;
        Damaged = [.. Damaged.Where(Exists)];
        return Damaged.Count < before;
    }

    private bool Exists(DamagedPath subject) => subject.Kind == DamageKind.Snapshot
        ? OpenStored().OfSnapshots().Any(newest => string.Equals(newest.Path, subject.Path, StringComparison.Ordinal))
        : files.FileExists(subject.Path) || files.DirectoryExists(subject.Path);
}
