using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>
/// Receives snapshots: one at a time per group, where a newer offer replaces an older one, and a limited number per
/// store. The transfers from one store share its window equally. An incomplete transfer leaves no snapshot.
/// Snapshot worker only.
/// </summary>
/// <remarks>
/// Attached files (I-97): 1. The snapshot's own files arrive. 2. The factory names one missing range after the other,
/// and writes what the sender returns. 3. When the factory has checked and synced all files, the snapshot is committed.
/// 4. Only then does the core see it, and the sender gets the acknowledgment.
/// </remarks>
internal sealed class SnapshotReceiver
{
    // Complete snapshots that wait for the state machine. Beyond this, the group accepts no further ones.
    private const int AcceptedMax = 4;

    private readonly StoreOptions _options;
    private readonly ISnapshotStorage _storage;
    private readonly IAttachedFiles? _attached;
    private readonly TransferFrames _frames;
    private readonly MonotonicClock _clock;
    private readonly SnapshotRegister _register;
    private readonly TimeSpan _timeLimit;
    private readonly SortedDictionary<GroupId, IncomingTransfer> _transfers = [];

    /// <summary>Creates a receiver.</summary>
    public SnapshotReceiver(
        StoreOptions options,
        ISnapshotStorage storage,
        IAttachedFiles? attached,
        TransferFrames frames,
        MonotonicClock clock,
        SnapshotRegister register)
    {
        _options = options;
        _storage = storage;
        _attached = attached;
        _frames = frames;
        _clock = clock;
        _register = register;
        // Longer than the sender's limit, because the sender may be checking another snapshot before it continues.
        _timeLimit = options.ElectionTimeout * options.SnapshotStallElectionTimeouts * 2;
    }

    /// <summary>
    /// Processes a frame of a sender: an offer, data or an abort. Throws <see cref="StorageFullException"/> if the disk
    /// is full; then the transfer has ended.
    /// </summary>
    public void Take(StoreConnection from, ReplicaHost host, SnapshotFrame frame)
    {
        switch (frame.Kind)
        {
            case SnapshotFrameKind.Offer:
                TakeOffer(from, host, frame);
                break;
            case SnapshotFrameKind.Chunk when Find(from, frame) is { } transfer:
                TakeChunk(transfer, frame);
                break;
            case SnapshotFrameKind.Abort when Find(from, frame) is { } transfer:
                Drop(transfer);
                break;
            default:
                break;
        }
    }

    /// <summary>Refuses a frame, ends its transfer and sends the reason.</summary>
    public void Refuse(StoreConnection from, SnapshotFrame frame, string reason)
    {
        if (frame.Kind is not (SnapshotFrameKind.Offer or SnapshotFrameKind.Chunk))
        {
            return;
        }

        if (Find(from, frame) is { } transfer)
        {
            Drop(transfer);
        }

        _frames.Abort(from.Store, frame.Group, frame.Transfer, reason);
    }

    /// <summary>An answer to a sender could not be sent.</summary>
    public void Unsent(StoreId to, SnapshotFrame frame)
    {
        if (_transfers.TryGetValue(frame.Group, out var transfer) && transfer.Number == frame.Transfer
            && transfer.From.Store == to)
        {
            Drop(transfer);
        }
    }

    /// <summary>A connection was lost.</summary>
    public void PeerLost(StoreConnection connection)
    {
        foreach (var transfer in _transfers.Values.Where(transfer => transfer.From == connection).ToArray())
        {
            Drop(transfer);
        }
    }

    /// <summary>A group was deleted.</summary>
    public void EndGroup(GroupId group, string reason)
    {
        if (_transfers.TryGetValue(group, out var transfer))
        {
            GiveUp(transfer, reason);
        }
    }

    /// <summary>
    /// Ends transfers that timed out, and continues the checks of attached files; returns whether more can be checked
    /// at once. Throws <see cref="StorageFullException"/> as <see cref="Take"/> does.
    /// </summary>
    public bool Run()
    {
        // The waiting frames were processed before, so a pause of this process does not count as silence of the
        // senders.
        var now = _clock.Now;
        foreach (var transfer in _transfers.Values.Where(transfer => transfer.IsChecking || transfer.Due <= now)
            .ToArray())
        {
            if (transfer.IsChecking)
            {
                TakePart(transfer, () => RequestNext(transfer));
            }
            else
            {
                GiveUp(transfer, "its sender sent nothing for too long");
            }
        }

        return _transfers.Values.Any(static transfer => transfer.IsChecking);
    }

    /// <summary>When the next transfer times out.</summary>
    public Instant NextDue
    {
        get
        {
            var due = Instant.Never;
            foreach (var transfer in _transfers.Values)
            {
                due = Instant.Min(due, transfer.Due);
            }

            return due;
        }
    }

    /// <summary>Releases the files of all transfers after the workers stopped.</summary>
    public void End(Leftovers held)
    {
        foreach (var transfer in _transfers.Values)
        {
            held.Release(transfer.Attached);
            held.Release(transfer.Sink);
        }

        _transfers.Clear();
    }

    private IncomingTransfer? Find(StoreConnection from, SnapshotFrame frame) =>
        _transfers.TryGetValue(frame.Group, out var transfer) && transfer.Number == frame.Transfer
            && transfer.From == from
            ? transfer
            : null;

    private void TakeOffer(StoreConnection from, ReplicaHost host, SnapshotFrame frame)
    {
        if (frame.Message?.Snapshot is not { } meta || frame.Message.To != host.Replica)
        {
            Refuse(from, frame, "the offer contains no snapshot for this replica");
            return;
        }

        if (_transfers.TryGetValue(frame.Group, out var older))
        {
            GiveUp(older, "a newer offer replaced it");
        }

        // Attached files are checked again, because one of them may have been damaged.
        if (_register.IsHere(frame.Group, meta.Last) && _storage.HasState(frame.Group, meta.Last)
            && !HasAttached(frame.Group))
        {
            // The snapshot is already complete here. It stays until the core has decided about it again.
            Complete(host, frame.Message);
            _frames.Done(from.Store, frame.Group, frame.Transfer);
        }
        else if (ReasonAgainst(from, frame) is { } reason)
        {
            Refuse(from, frame, reason);
        }
        else
        {
            Begin(from, host, frame, frame.Message, meta);
        }
    }

    private bool HasAttached(GroupId group) => _attached?.HasAttached(group) == true;

    private string? ReasonAgainst(StoreConnection from, SnapshotFrame frame)
    {
        if (_register.CountAccepted(frame.Group) >= AcceptedMax)
        {
            return "earlier snapshots of the group wait for its state machine";
        }

        var fromStore = _transfers.Values.Count(transfer => transfer.From.Store == from.Store);
        return _transfers.Count >= _options.SnapshotReceivesMax || fromStore >= _options.SnapshotSendsPerStoreMax
            ? "the store already receives the maximum number of snapshots"
            : null;
    }

    private void Begin(
        StoreConnection from, ReplicaHost host, SnapshotFrame frame, Message message, SnapshotMeta meta)
    {
        ISnapshotSink sink;
        try
        {
            sink = _storage.Receive(frame.Group, frame.Manifest);
        }
        catch (StorageDamagedException exception)
        {
            Refuse(from, frame, exception.Message);
            return;
        }
        catch (StorageFullException exception)
        {
            Refuse(from, frame, exception.Message);
            throw;
        }

        var transfer = new IncomingTransfer(frame.Transfer, from, host, message, sink)
        {
            Due = _clock.Now.After(_timeLimit),
            Own = HasAttached(frame.Group)
                ? new ReceivedFiles(sink.Meta, frame.Manifest.ToArray(), sink.ExpectedFiles)
                : null,
        };
        _transfers.Add(frame.Group, transfer);
        if (!IsSame(sink.Meta, meta))
        {
            GiveUp(transfer, $"the offer's manifest describes {sink.Meta}, its message {meta}");
        }
        else if (DurableStateFile.Marks(sink.ExpectedFiles))
        {
            GiveUp(transfer, "the snapshot does not contain the state");
        }
        else if (sink.ExpectedFiles.Count == 0)
        {
            // There are no files, so all of them have arrived.
            TakePart(transfer, () => EndOwnFiles(transfer, _options.SnapshotShareBytes));
        }
        else
        {
            _frames.Acknowledge(transfer, _options.SnapshotShareBytes);
        }
    }

    private void TakeChunk(IncomingTransfer transfer, SnapshotFrame frame) => TakePart(transfer, () =>
    {
        transfer.Due = _clock.Now.After(_timeLimit);
        if (transfer.Attached is not null)
        {
            WriteAttached(transfer, transfer.Attached, frame);
            _frames.Acknowledge(transfer, frame.Bytes.Length);
        }
        else if (WriteBytes(transfer, frame))
        {
            EndOwnFiles(transfer, frame.Bytes.Length);
        }
        else
        {
            _frames.Acknowledge(transfer, frame.Bytes.Length);
        }
    });

    private void EndOwnFiles(IncomingTransfer transfer, int creditBytes)
    {
        if (transfer.Own is { } own)
        {
            own.Validate();
            transfer.Own = null;
            transfer.Attached = _attached?.ReceiveAttached(transfer.Host.Group, own);
        }

        if (transfer.Attached is null)
        {
            Finish(transfer);
        }
        else
        {
            // Run finds the first missing range.
            _frames.Acknowledge(transfer, creditBytes);
        }
    }

    private void RequestNext(IncomingTransfer transfer)
    {
        Invariant.Holds(transfer.Attached is not null);
        if (transfer.Attached.NextMissing() is not { } range)
        {
            Finish(transfer);
            return;
        }

        var now = _clock.Now;
        transfer.Due = now.After(_timeLimit);
        if (range.LengthBytes > 0)
        {
            transfer.Missing = range;
            _frames.Request(transfer, range);
        }
        else if (transfer.ReportDue <= now)
        {
            transfer.ReportDue = now.After(_options.ElectionTimeout / 2);
            _frames.Acknowledge(transfer, 0);
        }
    }

    private static void WriteAttached(IncomingTransfer transfer, IAttachedSink sink, SnapshotFrame frame)
    {
        var missing = transfer.Missing;
        var count = frame.Bytes.Length;
        if (frame.File != transfer.Sink.ExpectedFiles.Count || frame.OffsetBytes != missing.OffsetBytes
            || count == 0 || count > missing.LengthBytes)
        {
            throw new StorageDamagedException(
                $"a chunk of {count} bytes of file {frame.File} at {frame.OffsetBytes} arrived, but "
                + $"{missing.LengthBytes} bytes of an attached file at {missing.OffsetBytes} are next");
        }

        sink.Write(missing.File, missing.OffsetBytes, frame.Bytes.Span);
        transfer.Missing = new AttachedRange(missing.File, missing.OffsetBytes + count, missing.LengthBytes - count);
    }

    // An error ends the transfer.
    private void TakePart(IncomingTransfer transfer, Action take)
    {
        try
        {
            take();
        }
        catch (StorageDamagedException exception)
        {
            GiveUp(transfer, exception.Message);
        }
        catch (StorageFullException exception)
        {
            GiveUp(transfer, exception.Message);
            throw;
        }
    }

    /// <summary>Writes the next chunk; returns whether it was the last one.</summary>
    private static bool WriteBytes(IncomingTransfer transfer, SnapshotFrame frame)
    {
        var files = transfer.Sink.ExpectedFiles;
        var isComplete = transfer.File < 0 || transfer.OffsetBytes == files[transfer.File].LengthBytes;
        if (isComplete && frame.File == transfer.File + 1 && frame.File < files.Count && frame.OffsetBytes == 0)
        {
            // Every file starts with a chunk, even if it is empty.
            transfer.File++;
            transfer.OffsetBytes = 0;
            transfer.Sink.BeginFile(files[transfer.File].Name);
        }

        if (frame.File < 0 || frame.File != transfer.File || frame.OffsetBytes != transfer.OffsetBytes
            || frame.Bytes.Length > files[transfer.File].LengthBytes - transfer.OffsetBytes)
        {
            throw new StorageDamagedException(
                $"a chunk of {frame.Bytes.Length} bytes of file {frame.File} at {frame.OffsetBytes} arrived, but "
                + $"file {transfer.File} at {transfer.OffsetBytes} is next");
        }

        transfer.Sink.Write(frame.Bytes.Span);
        transfer.Own?.Append(transfer.File, frame.Bytes.Span);
        transfer.OffsetBytes += frame.Bytes.Length;
        return transfer.File == files.Count - 1 && transfer.OffsetBytes == files[^1].LengthBytes;
    }

    private void Finish(IncomingTransfer transfer)
    {
        transfer.Sink.Commit();
        Drop(transfer);
        Complete(transfer.Host, transfer.Message);
        _frames.Done(transfer.From.Store, transfer.Host.Group, transfer.Number);
    }

    /// <summary>The files of the snapshot are complete and durable, so the core's message can be processed.</summary>
    private void Complete(ReplicaHost host, Message message)
    {
        Invariant.Holds(message.Snapshot is not null);
        _register.Received(host.Group, message.Snapshot.Last);
        host.Mailbox.Complete(host.Slot, message, static (slot, received) => slot.SnapshotReceived(received));
    }

    private void GiveUp(IncomingTransfer transfer, string reason)
    {
        Drop(transfer);
        _frames.Abort(transfer.From.Store, transfer.Host.Group, transfer.Number, reason);
    }

    private void Drop(IncomingTransfer transfer)
    {
        _transfers.Remove(transfer.Host.Group);
        transfer.Attached?.Dispose();
        transfer.Sink.Dispose();
    }

    private static bool IsSame(SnapshotMeta left, SnapshotMeta right) =>
        left.Last == right.Last
        && left.TimeTicks == right.TimeTicks
        && left.Configuration.Index == right.Configuration.Index
        && left.Configuration.Configuration.SameAs(right.Configuration.Configuration);
}
