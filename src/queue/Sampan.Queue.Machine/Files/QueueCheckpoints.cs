using Sampan.Base;
using Sampan.Io;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Files;

/// <summary>
/// Decides when a region needs a checkpoint, and writes it. The order of a checkpoint is:
/// <list type="number">
/// <item>The changed files are synced, so the stored state never names bytes that a power failure can lose.</item>
/// <item>The state is replaced durably.</item>
/// <item>The durable index rises, and the engine may compact the log.</item>
/// <item>Obsolete files are deleted. Before that, a restart could have returned to a state that names them.</item>
/// </list>
/// </summary>
internal sealed class QueueCheckpoints
{
    // A checkpoint is due at once if it frees this part of the bytes that would make it due by being written.
    private const int FreedShare = 16;

    // So many files make it due too. A stage of delayed messages leaves a tiny file whenever it becomes empty.
    private const int FreedFilesMax = 32;

    private readonly RegionFolder _folder;
    private readonly QueueOptions _options;

    // Guards the whole writing of a checkpoint, so that Close can wait for it. It is taken before _gate.
    private readonly Lock _writeGate = new();

    // Guards the following fields. No call of the file system happens under it.
    private readonly Lock _gate = new();
    private List<string> _obsolete = [];
    private ulong _appliedIndex;
    private ulong _durableIndex;
    private long _changedBytes;
    private long _freedBytes;
    private int _changedPartitions;
    private Instant _due = Instant.Never;
    private bool _isUnderWay;
    private bool _isStoredDamaged;
    private bool _isClosed;

    /// <summary>Begins with a stored state that has this index.</summary>
    public QueueCheckpoints(RegionFolder folder, QueueOptions options, ulong index) =>
        (_folder, _options, _appliedIndex, _durableIndex) = (folder, options, index, index);

    /// <summary>The index of the stored state.</summary>
    public ulong DurableIndex
    {
        get
        {
            lock (_gate)
            {
                return _durableIndex;
            }
        }
    }

    private bool IsPossible => !_isUnderWay && !_isClosed && !_folder.HasFailed
        && (_appliedIndex > _durableIndex || _obsolete.Count > 0 || _isStoredDamaged);

    /// <summary>Counts applied commands.</summary>
    public void AddApplied(ulong index, long sizeBytes)
    {
        lock (_gate)
        {
            _appliedIndex = index;
            _changedBytes += sizeBytes;
        }
    }

    /// <summary>Counts a partition's first change since the last checkpoint began.</summary>
    public void AddPartition()
    {
        lock (_gate)
        {
            _changedPartitions++;
        }
    }

    /// <summary>Adds files that the next checkpoint deletes.</summary>
    public void AddObsolete(List<PartitionFile> files)
    {
        lock (_gate)
        {
            _obsolete.AddRange(files.Select(file => file.Name));
            _freedBytes += files.Sum(
                file => Math.Max(file.LengthBytes, _options.CheckpointBytes / FreedShare / FreedFilesMax));
        }
    }

    /// <summary>Begins with a state that was read or installed. What it changes on disk is due at once.</summary>
    public void Reset(QueueState state)
    {
        var obsolete = _folder.List().Where(state.IsObsolete).ToList();
        lock (_gate)
        {
            (_appliedIndex, _obsolete) = (state.AppliedIndex, obsolete);
            _due = _appliedIndex > _durableIndex || obsolete.Count > 0 ? Instant.Zero : Instant.Never;
        }
    }

    /// <summary>See <see cref="QueueMachine.IsCheckpointDue"/>.</summary>
    public bool IsDue(Instant now)
    {
        lock (_gate)
        {
            if (!IsPossible)
            {
                return false;
            }

            _due = Instant.Min(_due, now.After(_options.CheckpointInterval));
            return now >= _due || _freedBytes >= _options.CheckpointBytes / FreedShare
                || _changedBytes >= _options.CheckpointBytes + (_changedPartitions * _options.CheckpointPartitionBytes);
        }
    }

    /// <summary>Freezes the state for a checkpoint. No command is applied during the call.</summary>
    public QueueCheckpoint? Prepare(QueueState state)
    {
        List<string> obsolete;
        lock (_gate)
        {
            if (!IsPossible)
            {
                return null;
            }

            (obsolete, _obsolete) = (_obsolete, []);
            (_isUnderWay, _changedBytes, _freedBytes, _changedPartitions, _due) = (true, 0, 0, 0, Instant.Never);
        }

        foreach (var partition in state.Partitions.Values)
        {
            partition.IsChanged = false;
        }

        return new QueueCheckpoint(this, state.Freeze(), obsolete);
    }

    /// <summary>See <see cref="QueueCheckpoint.Write"/>.</summary>
    public bool Write(FrozenState state, List<string> obsolete)
    {
        lock (_writeGate)
        {
            var isStored = false;
            try
            {
                return isStored = !_isClosed && !_folder.HasFailed && Store(state, obsolete);
            }
            catch (FileSystemException thrown)
            {
                if (!RegionFolder.IsTemporary(thrown))
                {
                    _folder.ReportFailure(thrown);
                }

                return false;
            }
            finally
            {
                lock (_gate)
                {
                    _obsolete.AddRange(obsolete);
                    (_isUnderWay, _due) = (false, isStored ? _due : Instant.Zero);
                }
            }
        }
    }

    /// <summary>Reads the stored state, and makes a checkpoint due if it is damaged. Returns its size.</summary>
    public int CheckStored()
    {
        lock (_writeGate)
        {
            if (_isClosed || DurableIndex == 0)
            {
                return 0;
            }

            try
            {
                var bytes = new byte[Math.Max(0, _folder.ReadLength(QueueState.FileName))];
                if (QueueState.HasValidCrc(bytes.AsSpan(0, _folder.ReadByName(QueueState.FileName, 0, bytes))))
                {
                    return bytes.Length;
                }

                _folder.ReportDamage(QueueState.FileName, "it is missing or has a wrong CRC");
            }
            catch (FileSystemException thrown)
            {
                _folder.ReportDamage(QueueState.FileName, thrown.Message, thrown);
            }

            lock (_gate)
            {
                (_isStoredDamaged, _due) = (true, Instant.Zero);
            }

            return 0;
        }
    }

    /// <summary>Waits for a checkpoint that is being written, and refuses further ones.</summary>
    public void Close()
    {
        lock (_writeGate)
        {
            lock (_gate)
            {
                _isClosed = true;
            }
        }
    }

    private bool Store(FrozenState state, List<string> obsolete)
    {
        foreach (var (file, lengthBytes) in state.Unsynced)
        {
            if (!_folder.TrySync(file.Name))
            {
                // Without checkpoints, a file that cannot be repaired would let the log fill the disk.
                _folder.ReportDamage(file.Name, "it is missing");
            }

            file.SyncedBytes = lengthBytes;
        }

        _folder.WriteState(QueueState.Join(state.Parts));
        lock (_gate)
        {
            (_durableIndex, _isStoredDamaged) = (state.AppliedIndex, false);
        }

        obsolete.RemoveAll(_folder.TryDelete);
        return true;
    }
}
