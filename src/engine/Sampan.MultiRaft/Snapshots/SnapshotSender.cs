using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>
/// Sends snapshots to other stores: an offer, then chunks within the receiver's window. The number of transfers is
/// limited per store and in total; transfers to one store share its window, and others wait in order. After the
/// snapshot's own files, it sends the ranges of attached files that the receiver requests. Snapshot worker only.
/// </summary>
/// <remarks>
/// Why no core waits forever (I-32): 1. A waiting transfer is offered when one before it ends. 2. An offered transfer
/// ends when the receiver says so, when its connection is lost, when a frame cannot be sent, or when it times out. 3.
/// The core gets exactly one result per request, unless it replaced or canceled the transfer. The result names the
/// request, so it is never taken for the result of a later one. A refusal is reported one election timeout later, so
/// that a receiver without capacity is not asked again at once.
/// </remarks>
internal sealed class SnapshotSender
{
    private const int ChunkBytesMax = 192 * 1024;
    private const string Aborted = "the sender aborted it";

    private readonly StoreOptions _options;
    private readonly ISnapshotStorage _storage;
    private readonly IAttachedFiles? _attached;
    private readonly TransferFrames _frames;
    private readonly MonotonicClock _clock;
    private readonly TimeSpan _timeLimit;
    private readonly int _windowBytesMax;

    // Limited: together they contain at most one transfer per target replica.
    private readonly List<OutgoingTransfer> _waiting = [];
    private readonly SortedDictionary<ulong, OutgoingTransfer> _running = [];
    private readonly List<OutgoingTransfer> _refused = [];
    private ulong _lastNumber;

    // When the bandwidth limit allows the next round of chunks.
    private Instant _sendAt = Instant.Zero;

    /// <summary>Creates a sender.</summary>
    public SnapshotSender(
        StoreOptions options,
        ISnapshotStorage storage,
        IAttachedFiles? attached,
        TransferFrames frames,
        MonotonicClock clock)
    {
        _options = options;
        _storage = storage;
        _attached = attached;
        _frames = frames;
        _clock = clock;
        _timeLimit = options.ElectionTimeout * options.SnapshotStallElectionTimeouts;
        _windowBytesMax = options.SnapshotShareBytes;
    }

    /// <summary>
    /// Starts a transfer on request of a core. A core has one transfer per replica, so an older one has ended or is
    /// replaced.
    /// </summary>
    public void Begin(ReplicaHost host, StoreId to, Message message)
    {
        GiveUp(transfer => transfer.Host == host && transfer.Message.To == message.To);
        if (!host.IsDeleted)
        {
            _waiting.Add(new OutgoingTransfer(host, to, message));
        }
    }

    /// <summary>Cancels a transfer that the core no longer needs.</summary>
    public void Cancel(ReplicaHost host, Message message) =>
        GiveUp(transfer => transfer.Host == host && ReferenceEquals(transfer.Message, message));

    /// <summary>Whether a transfer of a group runs or waits.</summary>
    public bool IsSending(GroupId group) =>
        _running.Values.Concat(_waiting).Any(transfer => transfer.Host.Group == group);

    /// <summary>Ends the transfers of a deleted group.</summary>
    public void EndGroup(GroupId group) => GiveUp(transfer => transfer.Host.Group == group);

    /// <summary>Processes an answer of a receiver: more window, a request, success or abort.</summary>
    public void Take(StoreConnection from, SnapshotFrame frame)
    {
        if (!_running.TryGetValue(frame.Transfer, out var transfer) || transfer.To != from.Store
            || transfer.Host.Group != frame.Group || (transfer.Over is { } over && over != from))
        {
            return;
        }

        transfer.Over = from;
        transfer.Due = _clock.Now.After(_timeLimit);
        switch (frame.Kind)
        {
            case SnapshotFrameKind.Credit:
                // Never more than its share, whatever the receiver grants, because the queues of this store's
                // connections are limited.
                var granted = Math.Clamp(frame.CreditBytes, 0, _windowBytesMax);
                transfer.WindowBytes = Math.Min(transfer.WindowBytes + granted, _windowBytesMax);
                ReportProgress(transfer);
                break;
            case SnapshotFrameKind.Request when MayRequest(transfer, frame.Range):
                transfer.Requested = frame.Range;
                transfer.OffsetBytes = frame.Range.OffsetBytes;
                break;
            case SnapshotFrameKind.Request:
                Abort(transfer, "the receiver's request for an attached file is invalid");
                Refuse(transfer);
                break;
            case SnapshotFrameKind.Done:
                End(transfer);
                Report(transfer, succeeded: true);
                break;
            default:
                End(transfer);
                Refuse(transfer);
                break;
        }
    }

    /// <summary>A frame to a receiver could not be sent.</summary>
    public void Unsent(StoreId to, SnapshotFrame frame)
    {
        if (_running.TryGetValue(frame.Transfer, out var transfer) && transfer.To == to
            && transfer.Host.Group == frame.Group)
        {
            End(transfer);
            Report(transfer, succeeded: false);
        }
    }

    /// <summary>A connection was lost. An unanswered offer may have used it.</summary>
    public void PeerLost(StoreConnection connection) => Fail(
        transfer => transfer.To == connection.Store && (transfer.Over is null || transfer.Over == connection));

    /// <summary>
    /// Ends transfers that timed out, offers waiting ones, and sends a chunk of each that has a window; returns whether
    /// more can be sent at once.
    /// </summary>
    public bool Run()
    {
        // The waiting frames were processed before, so a pause of this process does not count as silence of the
        // receivers.
        var now = _clock.Now;
        Fail(transfer => !transfer.MaySend && transfer.Due <= now);
        foreach (var transfer in _refused.FindAll(transfer => transfer.Due <= now))
        {
            _refused.Remove(transfer);
            Report(transfer, succeeded: false);
        }

        OfferNext();
        _waiting.ForEach(ReportProgress);
        if (now < _sendAt)
        {
            return false;
        }

        var more = false;
        var unreadable = false;
        foreach (var transfer in _running.Values)
        {
            if (transfer.MaySend)
            {
                SendPart(transfer);
                more |= transfer.MaySend;
                unreadable |= transfer.IsUnreadable;
            }
        }

        foreach (var transfer in unreadable ? _running.Values.Where(sent => sent.IsUnreadable).ToArray() : [])
        {
            Abort(transfer, "the sender cannot read an attached file");
            Refuse(transfer);
        }

        return more;
    }

    /// <summary>When the next transfer times out, or may continue.</summary>
    public Instant NextDue
    {
        get
        {
            var due = Instant.Never;
            foreach (var transfer in _running.Values.Concat(_refused))
            {
                due = Instant.Min(due, transfer.Due);
            }

            due = _running.Values.Any(transfer => transfer.MaySend) ? Instant.Min(due, _sendAt) : due;
            return due;
        }
    }

    /// <summary>Releases the snapshots of all transfers after the workers stopped.</summary>
    public void End(Leftovers held)
    {
        foreach (var transfer in _running.Values)
        {
            held.Release(transfer.Attached);
            held.Release(transfer.Source);
        }

        _waiting.Clear();
        _running.Clear();
        _refused.Clear();
    }

    private void OfferNext()
    {
        for (var i = 0; i < _waiting.Count && _running.Count < _options.SnapshotSendsMax;)
        {
            var transfer = _waiting[i];
            if (_running.Values.Count(other => other.To == transfer.To) >= _options.SnapshotSendsPerStoreMax)
            {
                i++;
                continue;
            }

            _waiting.RemoveAt(i);
            Offer(transfer);
        }
    }

    private void Offer(OutgoingTransfer transfer)
    {
        // If the disk fails between the two opens, the store stops and closes the files of running transfers (I-61).
        transfer.Number = ++_lastNumber;
        _running.Add(transfer.Number, transfer);
        try
        {
            transfer.Source = _storage.Open(transfer.Host.Group, transfer.Message.Snapshot?.Last ?? default);
            if (_attached?.HasAttached(transfer.Host.Group) == true)
            {
                transfer.Attached = _attached.OpenAttached(transfer.Host.Group, transfer.Source);
            }
        }
        catch (StorageDamagedException)
        {
            // The snapshot was replaced while the transfer waited, and the core will request the newest one; or its
            // files are damaged or deleted, and another one must be taken first.
            End(transfer);
            transfer.IsUnreadable = true;
            Refuse(transfer);
            return;
        }

        transfer.Due = _clock.Now.After(_timeLimit);
        _frames.Offer(transfer, transfer.Source.Manifest);
    }

    private void SendPart(OutgoingTransfer transfer)
    {
        Invariant.Holds(transfer.Source is not null);
        if (transfer.File == transfer.Source.Files.Count)
        {
            SendAttachedPart(transfer);
            return;
        }

        var file = transfer.Source.Files[transfer.File];
        var capacity = CapacityOf(transfer);
        var bytes = new byte[Math.Min(capacity, file.LengthBytes - transfer.OffsetBytes)];
        var count = transfer.Source.Read(file.Name, transfer.OffsetBytes, bytes);
        _frames.Chunk(transfer, bytes.AsMemory(0, count));
        transfer.OffsetBytes += count;
        Spend(transfer, count);
        if (transfer.OffsetBytes >= file.LengthBytes)
        {
            transfer.File++;
            transfer.OffsetBytes = 0;
        }
    }

    private void SendAttachedPart(OutgoingTransfer transfer)
    {
        Invariant.Holds(transfer.Attached is not null);
        var range = transfer.Requested;
        var bytes = new byte[Math.Min(CapacityOf(transfer), range.LengthBytes)];
        try
        {
            transfer.Attached.Read(range.File, range.OffsetBytes, bytes);
        }
        catch (StorageDamagedException)
        {
            transfer.IsUnreadable = true;
            return;
        }

        _frames.Chunk(transfer, bytes);
        transfer.OffsetBytes += bytes.Length;
        Spend(transfer, bytes.Length);
        transfer.Requested = new AttachedRange(range.File, transfer.OffsetBytes, range.LengthBytes - bytes.Length);
    }

    // With a bandwidth limit, each transfer still gets a chunk in each heartbeat interval, so that none times out.
    private long CapacityOf(OutgoingTransfer transfer)
    {
        var share = _options.SnapshotBytesPerSecond * _options.HeartbeatInterval.TotalSeconds / _running.Count;
        return Math.Min(share > 0 ? (long)Math.Clamp(share, 1, ChunkBytesMax) : ChunkBytesMax, transfer.WindowBytes);
    }

    private void Spend(OutgoingTransfer transfer, int bytes)
    {
        transfer.WindowBytes -= bytes;
        if (_options.SnapshotBytesPerSecond > 0)
        {
            // Timers fire late. A short delay is made up for, or the transfers would stay far below the limit.
            var now = _clock.Now;
            _sendAt = (_sendAt.After(_options.HeartbeatInterval) < now ? now : _sendAt)
                .After(TimeSpan.FromSeconds((double)bytes / _options.SnapshotBytesPerSecond));
            transfer.Due = now.After(_timeLimit);
            ReportProgress(transfer);
        }
    }

    // A receiver requests one range at a time, after it has the snapshot's own files.
    private static bool MayRequest(OutgoingTransfer transfer, AttachedRange range) =>
        transfer is { Attached: not null, Requested.LengthBytes: 0 } && transfer.File == transfer.Source?.Files.Count
        && range is { OffsetBytes: >= 0, LengthBytes: > 0 } && range.LengthBytes <= long.MaxValue - range.OffsetBytes;

    // Aborts running transfers and reports it to their cores.
    private void Fail(Predicate<OutgoingTransfer> isMeant)
    {
        foreach (var transfer in _running.Values.Where(transfer => isMeant(transfer)).ToArray())
        {
            Abort(transfer);
            Report(transfer, succeeded: false);
        }
    }

    // Removes transfers that no core waits for.
    private void GiveUp(Predicate<OutgoingTransfer> isMeant)
    {
        _waiting.RemoveAll(isMeant);
        _refused.RemoveAll(isMeant);
        foreach (var transfer in _running.Values.Where(transfer => isMeant(transfer)).ToArray())
        {
            Abort(transfer);
        }
    }

    private void Abort(OutgoingTransfer transfer, string reason = Aborted)
    {
        End(transfer);
        _frames.Abort(transfer.To, transfer.Host.Group, transfer.Number, reason);
    }

    private void Refuse(OutgoingTransfer transfer)
    {
        transfer.Due = _clock.Now.After(_options.ElectionTimeout);
        _refused.Add(transfer);
    }

    private void End(OutgoingTransfer transfer)
    {
        _running.Remove(transfer.Number);
        transfer.Attached?.Dispose();
        transfer.Attached = null;
        transfer.Source?.Dispose();
        transfer.Source = null;
    }

    // A transfer that waits for others also makes progress, because each of them ends. Rarely reported, because each
    // report wakes the group worker.
    private void ReportProgress(OutgoingTransfer transfer)
    {
        if (transfer.ReportDue <= _clock.Now)
        {
            transfer.ReportDue = _clock.Now.After(_options.ElectionTimeout);
            SnapshotWorker.ReportProgress(transfer.Host);
        }
    }

    private static void Report(OutgoingTransfer transfer, bool succeeded) => transfer.Host.Mailbox.Complete(
        transfer.Host.Slot,
        new SnapshotResult(transfer.Message, succeeded, transfer.IsUnreadable),
        static (slot, result) => slot.SnapshotSent(result));
}
