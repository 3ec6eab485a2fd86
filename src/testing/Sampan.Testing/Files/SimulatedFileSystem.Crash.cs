using Sampan.Base;
using Sampan.Io;

namespace Sampan.Testing.Files;

/// <content>Copies the disk, and simulates crashes and damage.</content>
internal sealed partial class SimulatedFileSystem
{
    /// <summary>
    /// Returns an independent copy of the whole disk, with synced and unsynced data and counters. Open files, locks,
    /// faults and callbacks are not copied. A copy needs only a few references per page, so a test can copy the disk
    /// before each call.
    /// </summary>
    public SimulatedFileSystem Clone()
    {
        var copy = new SimulatedFileSystem(_seed)
        {
            CallCount = CallCount,
            CapacityBytes = CapacityBytes,
            IsCopyOnWrite = IsCopyOnWrite,
            MayTearSectors = MayTearSectors,
        };
        _counts.CopyTo(copy._counts, 0);
        // Compares references, because two entries are never equal. The dictionary is never enumerated.
        var copies = new Dictionary<StoredEntry, StoredEntry>(ReferenceEqualityComparer.Instance);
        copy._root = (StoredDirectory)CopyOf(_root);
        copy._names = _names.Clone(CopyOf);
        return copy;

        StoredEntry CopyOf(StoredEntry entry)
        {
            if (copies.TryGetValue(entry, out var known))
            {
                return known;
            }

            if (entry is StoredFile file)
            {
                return copies[entry] = file.Clone();
            }

            var (old, fresh) = ((StoredDirectory)entry, new StoredDirectory());
            copies[entry] = fresh;
            foreach (var (name, inner) in old.Live)
            {
                fresh.Live.Add(name, CopyOf(inner));
            }

            foreach (var (name, inner) in old.Durable)
            {
                fresh.Durable.Add(name, CopyOf(inner));
            }

            return fresh;
        }
    }

    /// <summary>
    /// Simulates a power failure now. This file system can no longer be used. Returns the disk that the next start
    /// finds. To get different results for the same time, crash copies of the disk.
    /// </summary>
    public SimulatedFileSystem Crash(Prng prng) => Crash(prng, Instant.Never);

    /// <summary>
    /// Simulates a power failure at an instant of simulated time. Calls that started later had no effect, and syncs
    /// that ended later guarantee nothing.
    /// </summary>
    public SimulatedFileSystem Crash(Prng prng, Instant at)
    {
        var next = Kill(at);
        next._names.Settle(at);
        next._names.LosePower(prng);
        // Includes files without a name, so that the random choices depend only on the disk.
        foreach (var entry in next.Reachable())
        {
            if (entry is StoredFile file)
            {
                file.Settle(at);
                file.LosePower(prng, MayTearSectors);
            }
            else if (entry is StoredDirectory directory)
            {
                Reset(directory);
            }
        }

        return next;
    }

    /// <summary>
    /// Simulates a crash of the process, but not of the machine: all written data still exists, and unsynced data can
    /// still be lost later. This file system can no longer be used. Returns the disk that the next start finds.
    /// </summary>
    public SimulatedFileSystem Kill() => Kill(Instant.Never);

    /// <summary>
    /// Simulates a crash of the process at an instant of simulated time. Calls that started later had no effect.
    /// </summary>
    public SimulatedFileSystem Kill(Instant at)
    {
        var next = Clone();
        HasCrashed = true;
        var entries = next.Reachable();
        if (next._names.TakeBack(at))
        {
            entries.OfType<StoredDirectory>().ToList().ForEach(Reset);
            next._names.Replay();
        }

        entries.OfType<StoredFile>().ToList().ForEach(file => file.TakeBack(at));
        return next;
    }

    /// <summary>
    /// Drops the cache of the operating system, so that reads no longer return data that a failed sync lost. All other
    /// data stays the same.
    /// </summary>
    public void DropCaches()
    {
        foreach (var entry in Reachable())
        {
            (entry as StoredFile)?.DropCache();
        }
    }

    /// <summary>Damages a sector (512 bytes, counted from 0) of a file, on the disk and for readers.</summary>
    public void Damage(string path, long sector, SectorDamage damage, Prng prng)
    {
        var file = FindEntry(path) as StoredFile
            ?? throw Failed(FileFailure.NotFound, "damage", path, "no such file");
        Invariant.Holds(sector >= 0 && sector * FilePages.SectorBytes < file.Live.LengthBytes);
        file.Damage(sector, damage, prng);
    }

    /// <summary>
    /// Simulates a misdirected write: replaces these sectors (512 bytes, counted from 0), on the disk and for readers.
    /// </summary>
    public void Misplace(string path, long sector, ReadOnlySpan<byte> bytes)
    {
        var file = FindEntry(path) as StoredFile
            ?? throw Failed(FileFailure.NotFound, "damage", path, "no such file");
        Invariant.Holds(sector >= 0 && sector * FilePages.SectorBytes < file.Live.LengthBytes);
        file.Misplace(sector, bytes);
    }

    private static void Reset(StoredDirectory directory)
    {
        directory.Live.Clear();
        foreach (var (name, entry) in directory.Durable)
        {
            directory.Live.Add(name, entry);
        }
    }

    // Returns all entries that are visible to users or can become visible after a crash, each once. The order depends
    // only on the disk.
    private List<StoredEntry> Reachable()
    {
        var seen = new HashSet<StoredEntry>(ReferenceEqualityComparer.Instance);
        var found = new List<StoredEntry>();
        var open = new Stack<StoredEntry>([_root]);
        foreach (var entry in _names.Entries().Reverse())
        {
            open.Push(entry);
        }

        while (open.TryPop(out var entry))
        {
            if (!seen.Add(entry))
            {
                continue;
            }

            found.Add(entry);
            if (entry is StoredDirectory directory)
            {
                foreach (var inner in directory.Live.Values.Concat(directory.Durable.Values).Reverse())
                {
                    open.Push(inner);
                }
            }
        }

        return found;
    }
}
