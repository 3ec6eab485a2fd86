using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;
using Sampan.Storage.Log;
using Sampan.Storage.Snapshots;

namespace Sampan.Store;

/// <summary>Builds a store from its parts: identity and lock, log, snapshots, groups and workers.</summary>
public static class StoreBuilder
{
    /// <summary>
    /// Opens the data directory, which it creates if necessary, makes the contents of its log durable, and builds the
    /// store without starting it. Throws <see cref="StoreRefusedException"/> if the directory belongs to another store,
    /// <see cref="StorageDamagedException"/> if its data is damaged, and <see cref="ArgumentException"/> if a setting
    /// is invalid.
    /// </summary>
    public static BuiltStore Build(StoreParts parts)
    {
        parts.Options.Validate();
        var logOptions = new LogOptions
        {
            SegmentBytes = parts.SegmentBytes,
            EntryBytesMax = parts.Options.CommandBytesMax + CommandEnvelope.HeaderBytes,
            Owner = parts.Options.Incarnation,
        };
        // Before anything is written.
        logOptions.Validate();
        DataParents.Create(parts.Files, parts.DataPath);
        var identity = new StoreIdentity
        {
            ClusterId = parts.Options.ClusterId,
            Store = parts.Options.Store,
            Incarnation = parts.Options.Incarnation,
        };
        var directory = StoreDirectory.Open(parts.Files, parts.DataPath, identity);
        SegmentedLog? log = null;
        var isBuilt = false;
        try
        {
            var options = parts.Options with { Incarnation = directory.Identity.Incarnation, Boot = DeriveBoot(parts) };
            logOptions = logOptions with { Owner = options.Incarnation, MustExist = directory.IsComplete };
            logOptions = logOptions with { PreallocatesFirst = directory.IsComplete || parts.PreallocatesFirst };
            log = SegmentedLog.Open(parts.Files, directory.LogPath, logOptions, out var recovered);
            directory.Complete();
            foreach (var warning in directory.Warnings.Concat(recovered.Remarks))
            {
                parts.Events.OnRemark(warning);
            }

            var snapshots = new SnapshotStorage(parts.Files, directory.SnapshotPath);
            var replicas = recovered.Groups.Where(group => group.Replica != ReplicaId.None);
            snapshots.DeleteOthers([.. replicas.Select(group => group.Group)]);
            var space = new LogSpace(log, parts.Files, directory.LogPath);
            var leaves = new StoreDependencies
            {
                Log = parts.LogTap?.Attach(log, recovered) ?? log,
                LogSpace = space,
                Recovered = recovered,
                Snapshots = snapshots,
                Transport = parts.Transport,
                Machines = parts.Machines,
                Runner = parts.Runner,
                Completions = parts.Completions,
                DiskReads = parts.DiskReads,
                Time = parts.Time,
                Prng = parts.Prng,
                Observer = parts.Events,
            };
            var store = new MultiRaftStore(options, parts.Threads, leaves);
            var preallocated = new PreallocationWorker(log, space, parts.Time, options.HeartbeatInterval, parts.Events);
            parts.Runner.Add(preallocated, preallocated.Name);
            isBuilt = true;
            return new BuiltStore(store, log, directory, recovered) { HasSnapshot = snapshots.HasStateAt };
        }
        finally
        {
            if (!isBuilt)
            {
                log?.Dispose();
                directory.Dispose();
            }
        }
    }

    /// <summary>Whether a directory contains the data of a store.</summary>
    public static bool HasStore(IFileSystem files, string path) =>
        files.FileExists(Path.Combine(path, StoreDirectory.IdentityName));

    /// <summary>The size of the segments that a log with this number of groups needs (I-28).</summary>
    public static int SegmentBytesOf(int groups)
    {
        const long step = 1024 * 1024;
        // Half of a segment, without its header, is for the state of the groups.
        var bytes = (2 * groups * LogOptions.GroupBytesMax) + step;
        return checked((int)((bytes + step - 1) / step * step));
    }

    /// <summary>
    /// The boot ID of this process run. It must never repeat, because proposals of an earlier process run would be
    /// mistaken for new ones. A program may set the same ID and the same random numbers in every run, so the clocks are
    /// part of it. Zero means none, and the largest value belongs to excluded stores.
    /// </summary>
    private static BootId DeriveBoot(StoreParts parts)
    {
        var bits = parts.Options.Boot.Value ^ parts.Prng.Next();
        bits = new Prng(bits ^ (ulong)parts.Time.GetUtcNow().UtcTicks).Next();
        bits = new Prng(bits ^ (ulong)parts.Time.GetTimestamp()).Next();
        return new BootId(Math.Clamp(bits, 1, ulong.MaxValue - 1));
    }
}
