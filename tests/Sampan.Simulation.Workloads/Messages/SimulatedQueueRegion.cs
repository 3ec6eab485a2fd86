using System.Buffers;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.State;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation.Messages;

/// <summary>The state machine of a queue region, which reports to the checker.</summary>
internal sealed class SimulatedQueueRegion(
    QueueProcess process, GroupId group, QueueMachine machine, MessageQueueChecker checker) : IPartMachine
{
    private QueueCheckpoint? _checkpoint;

    /// <inheritdoc/>
    public ulong AppliedIndex => machine.AppliedIndex;

    /// <inheritdoc/>
    public ulong DurableIndex => process.Call(() => machine.DurableIndex);

    /// <summary>Its process.</summary>
    public QueueProcess Process => process;

    /// <summary>The production code.</summary>
    public QueueMachine Machine => machine;

    /// <summary>
    /// A hash of the state after its applied index. Writing a snapshot for it would sync the files, and so hide bugs.
    /// </summary>
    public ulong? Digest => Fingerprint.Of(QueueState.Join(machine.State.Freeze().Parts).AsSpan(16..^4));

    /// <inheritdoc/>
    public bool IsInjected(Exception cause, bool isInstalling) =>
        process.IsEnding(cause) || (isInstalling && process.IsInjectedDamage(cause));

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        var copy = commands.ToArray();
        var applied = process.Call(() => machine.Apply(context, copy));
        for (var i = 0; i < applied; i++)
        {
            checker.Applied(commands[i], context.ResultOf(i).Span);
        }

        return applied;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query) => machine.Read(context, query);

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => new Writer(process, machine.BeginSnapshot());

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        process.MaybeCheckDisk(group, checker, "I-97", (copy, _) =>
        {
            if (copy.AppliedIndex < snapshot.Meta.Last.Index)
            {
                copy.Install(snapshot);
                checker.CheckAll("I-97", "after a power failure, a receiver", copy, snapshot.Meta.Last.Index);
            }
        });
        process.Call(() => machine.Install(snapshot));
    }

    /// <summary>Prepares a checkpoint, or writes the prepared one, so that commands are applied in between.</summary>
    public void StepCheckpoint()
    {
        if (_checkpoint is not { } prepared)
        {
            _checkpoint = process.Call(machine.PrepareCheckpoint);
            if (_checkpoint is not null)
            {
                process.MaybeCheckDisk(group, checker, "I-97", CatchUp);
            }

            return;
        }

        _checkpoint = null;
        process.Call(prepared.Write);
        process.MaybeCheckDisk(group, checker, "I-89", (copy, _) =>
        {
            if (copy.AppliedIndex < machine.DurableIndex)
            {
                checker.Fail(
                    "I-89",
                    $"index {machine.DurableIndex} counts as durable, but after a power failure the replica would "
                    + $"start at {copy.AppliedIndex}: {copy.StartProblem ?? "its state is older"}");
            }

            checker.CheckAll("I-89", "after a power failure, a replica", copy, copy.AppliedIndex);
        });
    }

    /// <summary>Reads as a fetch does, and checks the batches. Returns null if the disk fails.</summary>
    public BatchRead? Fetch(PartitionId partition, long offset, int bytesMax, ref ReadCursor cursor)
    {
        var (bytes, used, read) = (new ArrayBufferWriter<byte>(), cursor, (BatchRead?)null);
        Run("fetch", () => read = machine.ReadBatches(partition, offset, bytesMax, atLeastOne: true, ref used, bytes));
        cursor = used;
        if (read is { Outcome: QueueOutcome.Done } done
            && checker.Read("I-95", partition, offset, bytes.WrittenSpan) != done.NextOffset)
        {
            checker.Fail("I-95", $"a read of {partition} from {offset} reports a wrong next offset: {done}");
        }

        return read;
    }

    /// <summary>Runs code on a thread of the process. A failure of the disk only ends this code.</summary>
    public void Run(string thread, Action action) => process.Process.Run(thread, () =>
    {
        try
        {
            action();
        }
        catch (FileSystemException)
        {
            // A fetch returns an error, which the client retries.
        }
        catch (StorageDamagedException damage) when (process.HasFailed || process.IsInjectedDamage(damage))
        {
            // The store is about to stop, or the file waits for its repair.
        }
    });

    // A power failure can leave a file with its full length but without its bytes. A transfer rarely follows before the
    // file grows, so this replica sends its own state to what the failure would leave of it.
    private void CatchUp(QueueMachine copy, IAttachedFiles files)
    {
        using var snapshot = new OwnSnapshot(machine.AppliedIndex, QueueState.Join(machine.State.Freeze().Parts));
        using var sink = files.ReceiveAttached(copy.Group, snapshot);
        while (sink?.NextMissing() is { } range)
        {
            if (range.LengthBytes > 0)
            {
                sink.Write(range.File, range.OffsetBytes, process.Peek(group, range));
            }
        }

        copy.Install(snapshot);
        checker.CheckAll("I-97", "after a power failure and a transfer, a replica", copy, machine.AppliedIndex);
    }

    private sealed class OwnSnapshot(ulong index, byte[] state) : ISnapshotSource
    {
        public SnapshotMeta Meta { get; } =
            new(new LogId(0, index), new ConfigurationEntry(0, Configuration.Empty), timeTicks: 0);

        public ReadOnlyMemory<byte> Manifest => default;

        public IReadOnlyList<SnapshotFile> Files { get; } = [new(QueueState.FileName, state.Length, Crc32C: 0)];

        public int Read(string file, long offsetBytes, Span<byte> into)
        {
            state.AsSpan((int)offsetBytes, into.Length).CopyTo(into);
            return into.Length;
        }

        public void Dispose()
        {
        }
    }

    private sealed class Writer(QueueProcess process, ISnapshotWriter writer) : ISnapshotWriter
    {
        public bool WriteNext(ISnapshotSink sink) => process.Call(() => writer.WriteNext(sink));

        public void Dispose() => writer.Dispose();
    }
}
