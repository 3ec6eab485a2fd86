using Sampan.Base;
using Sampan.Engine;
using Sampan.Io;
using Sampan.Testing.Regions;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Regions;

/// <summary>
/// The storage of all regions of a store during one process run. Rounds of the process are ahead of the timeline, so
/// each batch has its local time: a crash also loses what had not happened yet.
/// </summary>
internal sealed class RegionDisk : IRegionStorage
{
    private readonly SimulatedProcess _process;
    private readonly SimulatedRegionStorage _durable;
    private readonly SimulatedRegionStorage _seen;

    // What followed: batches, and null for each flush.
    private readonly List<(Instant At, StorageBatch? Batch)> _later = [];

    /// <summary>Opens what the former process run has left.</summary>
    public RegionDisk(SimulatedProcess process, SimulatedRegionStorage found)
    {
        _process = process;
        _durable = found;
        _seen = CopyOf(found);
    }

    /// <summary>The local time of the last change.</summary>
    public Instant ChangedAt { get; private set; }

    /// <summary>Whether flushes fail.</summary>
    public bool IsFull { get; set; }

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => _seen.TryRead(key, out value);

    /// <inheritdoc/>
    public void Write(StorageBatch batch)
    {
        var copy = new StorageBatch();
        for (var i = 0; i < batch.Count; i++)
        {
            var (kind, key, value) = batch[i];
            switch (kind)
            {
                case StorageChangeKind.Put:
                    copy.Put(key.Span, value.Span);
                    break;
                case StorageChangeKind.Delete:
                    copy.Delete(key.Span);
                    break;
                default:
                    copy.DeleteRange(KeyRange.Between(key, value));
                    break;
            }
        }

        Add(copy);
        _seen.Write(batch);
    }

    /// <inheritdoc/>
    public IStorageView Freeze() => _seen.Freeze();

    /// <inheritdoc/>
    public long EstimateBytes(in KeyRange range) => _seen.EstimateBytes(range);

    /// <inheritdoc/>
    public void Flush()
    {
        if (IsFull)
        {
            throw new FileSystemException(FileFailure.NoSpace, "flush", "regions", "the disk is full");
        }

        Add(batch: null);
        _seen.Flush();
    }

    /// <summary>Forgets how the present state came about, when no change of it is ahead of the timeline.</summary>
    public void Settle() => Replay(_later.Count);

    /// <summary>
    /// Returns what is on the disk after the end of the process: the state of its last flush or of a later batch.
    /// </summary>
    public SimulatedRegionStorage Crash(Prng prng)
    {
        _later.RemoveAll(change => change.At > _process.DiedAt);
        var flushed = _later.FindLastIndex(change => change.Batch is null) + 1;
        Replay(prng.NextBetween(flushed, _later.Count));
        return _durable;
    }

    private static SimulatedRegionStorage CopyOf(SimulatedRegionStorage storage) => storage.Crash(new Prng(seed: 0));

    private void Add(StorageBatch? batch)
    {
        ChangedAt = Instant.Max(ChangedAt, _process.Now);
        _later.Add((_process.Now, batch));
    }

    private void Replay(int count)
    {
        foreach (var (_, batch) in _later.Take(count))
        {
            if (batch is not null)
            {
                _durable.Write(batch);
            }
        }

        _durable.Flush();
        _later.Clear();
    }
}
