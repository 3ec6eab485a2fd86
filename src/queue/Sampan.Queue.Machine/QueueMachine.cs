using System.Buffers;
using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Files;
using Sampan.Queue.Machine.Repairs;
using Sampan.Queue.Machine.State;
using Sampan.Queue.Machine.Transfers;

namespace Sampan.Queue.Machine;

/// <summary>
/// The state machine of a queue region. The engine calls the members of <see cref="IDurableStateMachine"/>. Any thread
/// can call the other members; they see what this replica has applied.
/// </summary>
/// <remarks>
/// While the disk is full, <see cref="Apply"/> waits, and batches can still be read. If a write fails for another
/// reason, it throws, and the factory's callback stops the store. The next start applies the log again.
/// </remarks>
internal sealed class QueueMachine : IDurableStateMachine
{
    private readonly RegionFolder _folder;
    private readonly QueueOptions _options;
    private readonly Action<PartitionId> _changed;
    private readonly QueueCheckpoints _checkpoints;
    private readonly CommandApplier _applier;
    private readonly BatchReader _reader;

    // Guards whole calls that change or freeze the state, so a checkpoint never has a part of a command. Reads do not
    // take it. It is taken before all other locks of this project.
    private readonly Lock _applyGate = new();

    // Stays set after an exception, which can leave a part of a command in the state.
    private bool _isIncomplete;

    // The size of all files at an applied index. The state's lock guards it.
    private (ulong Index, long Bytes) _size;

    /// <summary>Reads the last checkpoint. Use <see cref="QueueMachineFactory.Create"/>.</summary>
    public QueueMachine(GroupId group, RegionFolder folder, QueueOptions options, Action<PartitionId> changed)
    {
        (Group, _folder, _options, _changed) = (group, folder, options, changed);

        // An earlier process may have been killed before the name of its checkpoint was durable.
        folder.SyncNames();
        State = folder.ReadState(out var problem);
        StartProblem = problem;
        _checkpoints = new QueueCheckpoints(folder, options, State.AppliedIndex);
        _checkpoints.Reset(State);
        _applier = new CommandApplier(State, folder, options, _checkpoints);
        _reader = new BatchReader(State, folder);
        Upkeep = new FileUpkeep(State, folder, _checkpoints);
    }

    /// <summary>The region.</summary>
    public GroupId Group { get; }

    /// <summary>The damage because of which the replica has started without its checkpoint; usually null.</summary>
    public string? StartProblem { get; }

    /// <summary>Finds and lists damaged files.</summary>
    public FileUpkeep Upkeep { get; }

    /// <summary>The state, for the other types of this project.</summary>
    public QueueState State { get; }

    /// <inheritdoc/>
    public ulong AppliedIndex => State.AppliedIndex;

    /// <inheritdoc/>
    public ulong DurableIndex => _checkpoints.DurableIndex;

    /// <summary>The size of the files of all partitions.</summary>
    public long SizeBytes
    {
        get
        {
            lock (State.Gate)
            {
                // The index rises after the files have changed, so a sum in the middle of a command does not stay.
                if (State.AppliedIndex is var index && index != _size.Index)
                {
                    _size = (index, State.Partitions.Values.Sum(partition => partition.GetStatus().SizeBytes));
                }

                return _size.Bytes;
            }
        }
    }

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        lock (_applyGate)
        {
            BeginChange();
            var sizeBytes = 0L;
            try
            {
                for (var i = 0; i < commands.Length; i++)
                {
                    context.SetResult(i, _applier.Apply(commands[i], context.IsResultWanted(i)));
                    sizeBytes += commands[i].Payload.Length;
                }
            }
            catch (FileSystemException thrown)
            {
                _folder.ReportFailure(thrown);
                throw;
            }

            State.AppliedIndex = context.LastIndex;
            _checkpoints.AddApplied(context.LastIndex, sizeBytes);
            _isIncomplete = false;
        }

        _applier.Changed.ForEach(_changed);
        _applier.Changed.Clear();
        return commands.Length;
    }

    /// <summary>Answers a query of <see cref="QueueQueries"/>.</summary>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query) =>
        context.Return(QueueQueries.Answer(this, query.Span));

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot()
    {
        lock (_applyGate)
        {
            return new StateSnapshotWriter(_folder, State.Freeze());
        }
    }

    /// <summary>
    /// Takes over a snapshot's state, whose files are durable in the folder. If they cannot be trusted, it changes
    /// nothing and throws <see cref="StorageDamagedException"/>.
    /// </summary>
    public void Install(ISnapshotSource snapshot)
    {
        var state = QueueState.Read(snapshot);
        state.AppliedIndex = snapshot.Meta.Last.Index;
        List<PartitionId> changed;
        try
        {
            if (_folder.FindUncheckedDamage() is { } problem)
            {
                throw new StorageDamagedException(problem);
            }

            _folder.CheckLengths(state, State);
            lock (_applyGate)
            {
                BeginChange();
                changed = [.. State.Partitions.Keys.Union(state.Partitions.Keys).Order()];
                State.Replace(state);
                _checkpoints.Reset(State);
                _isIncomplete = false;
            }
        }
        catch (FileSystemException thrown)
        {
            _folder.ReportFailure(thrown);
            throw;
        }

        changed.ForEach(_changed);
    }

    /// <summary>Returns the offsets and the size of a partition. An unknown partition is empty.</summary>
    public PartitionStatus GetStatus(PartitionId partition)
    {
        lock (State.Gate)
        {
            return State.Partitions.GetValueOrDefault(partition)?.GetStatus() ?? new(partition, 0, 0, 0, -1);
        }
    }

    /// <summary>Returns all partitions that have had a batch or a jump, ordered by ID.</summary>
    public PartitionStatus[] GetPartitions()
    {
        PartitionStatus[] statuses;
        lock (State.Gate)
        {
            statuses = [.. State.Partitions.Values.Select(partition => partition.GetStatus())];
        }

        Array.Sort(statuses, (left, right) => left.Partition.CompareTo(right.Partition));
        return statuses;
    }

    /// <summary>
    /// Copies whole batches from one file, beginning with the first that ends above the offset, and checks their CRCs.
    /// Waits for the disk. Throws <see cref="StorageDamagedException"/> or <see cref="FileSystemException"/>, and has
    /// then added nothing to <paramref name="into"/>.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="offset">The first wanted message.</param>
    /// <param name="maxBytes">The limit for the size of the batches.</param>
    /// <param name="atLeastOne">Whether the first batch is returned even if it exceeds the limit.</param>
    /// <param name="cursor">Where the caller's last read of this partition ended. It is updated.</param>
    /// <param name="into">Gets the batches.</param>
    public BatchRead ReadBatches(
        PartitionId partition,
        long offset,
        int maxBytes,
        bool atLeastOne,
        ref ReadCursor cursor,
        IBufferWriter<byte> into) => _reader.Read(partition, offset, maxBytes, atLeastOne, ref cursor, into);

    /// <summary>
    /// Copies some bytes of the first batch that <see cref="ReadBatches"/> would return. The caller must check its CRC.
    /// </summary>
    public void ReadPart(PartitionId partition, long offset, int fromBytes, int maxBytes, IBufferWriter<byte> into)
    {
        var cursor = default(ReadCursor);
        _reader.Read(partition, offset, maxBytes, atLeastOne: true, ref cursor, into, fromBytes);
    }

    /// <summary>Whether any command at this time would delete an abandoned upload.</summary>
    public bool HasIdleUploads(long nowUtcTicks)
    {
        lock (State.Gate)
        {
            return State.Uploads.FindIdle(nowUtcTicks - _options.UploadIdleTime.Ticks).Count > 0;
        }
    }

    /// <summary>
    /// Finds the first batch with a message at or after <paramref name="fromOffset"/> whose highest timestamp is at
    /// least this one. Returns its first offset that is neither trimmed nor below <paramref name="fromOffset"/>, or -1.
    /// Waits and throws as <see cref="ReadBatches"/> does.
    /// </summary>
    public long FindTimestamp(PartitionId partition, long timestamp, long fromOffset = 0) =>
        _reader.FindTimestamp(partition, timestamp, fromOffset);

    /// <summary>Returns the trim that the leader should propose at this time of its wall clock, if any.</summary>
    public PartitionTrim? PlanRetention(PartitionId partition, RetentionLimits limits, long nowUtcTicks)
    {
        lock (State.Gate)
        {
            return State.Partitions.GetValueOrDefault(partition)?.PlanRetention(limits, nowUtcTicks);
        }
    }

    /// <summary>
    /// Whether enough has changed for a checkpoint, or long enough ago. The time counts from the first call that sees a
    /// change, so call it regularly. At <see cref="Instant.Never"/>, each change is due. It does not wait for the disk
    /// or for commands.
    /// </summary>
    public bool IsCheckpointDue(Instant now) => _checkpoints.IsDue(now);

    /// <summary>
    /// Freezes the state between two calls of <see cref="Apply"/>. The caller must write the result. Returns null if
    /// nothing has changed, if a checkpoint is under way, or if the region has failed or is closed.
    /// </summary>
    public QueueCheckpoint? PrepareCheckpoint()
    {
        lock (_applyGate)
        {
            return _isIncomplete ? null : _checkpoints.Prepare(State);
        }
    }

    /// <summary>
    /// Begins to repair a file from this number of other stores. Waits for the disk. Returns null if the replica no
    /// longer needs the file, or cannot use it now.
    /// </summary>
    public FileRepair? BeginRepair(string name, int sources)
    {
        lock (_applyGate)
        {
            return !_isIncomplete && State.FindFile(name) is { } file && Upkeep.TryStep(name, Reopen)
                ? new FileRepair(Upkeep, _folder, file, sources, _options.IndexIntervalBytes)
                : null;
        }

        bool Reopen()
        {
            _folder.Reopen(name);
            return true;
        }
    }

    /// <summary>Refuses further calls, and waits for a checkpoint that is being written.</summary>
    public void Close()
    {
        lock (_applyGate)
        {
            _isIncomplete = true;
        }

        _reader.Close();
        Upkeep.Close();
        _checkpoints.Close();
    }

    private void BeginChange()
    {
        if (_isIncomplete)
        {
            throw new InvalidOperationException($"the queue region in {_folder.FolderPath} is closed or has failed");
        }

        _isIncomplete = true;
    }
}
