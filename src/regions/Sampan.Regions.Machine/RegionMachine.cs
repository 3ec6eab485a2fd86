using Sampan.Base;
using Sampan.Engine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Machine.Outbox;
using Sampan.Regions.Machine.Ranges;
using Sampan.Regions.Machine.Reads;
using Sampan.Regions.Machine.Snapshots;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions.Machine;

/// <summary>
/// The state machine of a region: a range of keys, and the sessions of those who write them. Chunks of its range can
/// move to other regions. Its data is in a storage that all regions of a store share.
/// </summary>
/// <remarks>
/// Every request that cannot be executed has a result that says why. Only a command of a later version throws an
/// exception, which stops the region on this store: other stores may know the command, and the replicas would differ.
/// </remarks>
internal sealed class RegionMachine : IStateMachine
{
    // Larger batches would need much memory, because each region has one.
    private const long PendingBytesMax = 4 << 20;

    private readonly GroupId _region;
    private readonly IRegionStorage _storage;
    private readonly RegionKeys _keys;
    private readonly PendingChanges _pending;
    private readonly RegionSessions _sessions;
    private readonly KeyWriter _writer;
    private readonly RegionMoves _moves;
    private readonly KeyExpiry _expiry;
    private readonly RegionBackups _backups;
    private readonly RangeViews _views;
    private readonly TransactionTable _rows;
    private readonly RegionTransactions _transactions;
    private readonly KeyReservations _reservations;
    private readonly KeyConflicts _conflicts;
    private RegionState _state;
    private long _answeredConflicts;
    private (long TimeTicks, Action<ulong, IStorageView> Receive)? _cut;

    /// <summary>
    /// Opens a region. If the storage does not contain it, it is new, and has all keys or none.
    /// </summary>
    public RegionMachine(GroupId region, IRegionStorage storage, bool hasAllKeys)
    {
        _region = region;
        _storage = storage;
        _keys = new RegionKeys(region);
        _pending = new PendingChanges(storage);
        _sessions = new RegionSessions(_keys, _pending);
        _expiry = new KeyExpiry(_keys, _pending);
        _rows = new TransactionTable(_keys, _pending);
        _reservations = new KeyReservations(_rows);
        var additions = new SharedAdditions(_keys, _pending, _rows);
        var ranges = new RangeIntents(_rows);
        _views = new RangeViews(_keys, storage);
        _conflicts = new KeyConflicts(_rows, _reservations, additions, ranges);
        _writer = new KeyWriter(region, _keys, _pending, _expiry, _conflicts)
        {
            Ranges = new RangeReads(region, _keys, _pending, _views),
            Outbox = new RegionOutbox(_keys, _pending),
        };
        _transactions = new RegionTransactions(_rows, _conflicts, additions, _writer, ranges, _views);
        _moves = new RegionMoves(region, _keys, _pending, _expiry, _rows);
        _backups = new RegionBackups(region, _keys, storage, _rows);
        _state = storage.TryRead(_keys.State, out var stored)
            ? RegionState.Decode(stored)
            : new RegionState(hasAllKeys);
        _rows.Load(_state, storage);
        WrittenIndex = _state.AppliedIndex;
    }

    /// <inheritdoc/>
    public ulong AppliedIndex => _state.AppliedIndex;

    /// <summary>The last index whose effects are in the storage.</summary>
    public ulong WrittenIndex { get; private set; }

    /// <summary>The range, the version and the open move, on the thread that applies commands.</summary>
    public RegionReport Report => _state.Report;

    /// <summary>The time of the last command, on the thread that applies commands.</summary>
    public long TimeTicks => _state.TimeTicks;

    /// <summary>The keys that commands have changed, on the thread that applies commands.</summary>
    public ChangedKeys Changed => _pending.Written;

    /// <summary>What needs a command after some time, on the thread that applies commands.</summary>
    public RegionDeadlines Deadlines =>
        new(_state.NextExpiryTicks, ViewEndTicks, _state.Hold, _rows.Oldest, _state.LastRow)
        {
            SharesNumbers = _state.SharesNumbers,
            StoredMessages = _writer.Outbox.Stored,
            StoredMessageBytes = _writer.Outbox.StoredBytes,
            Conflicts = _answeredConflicts,
        };

    private long ViewEndTicks => _views.EndTicks == 0 || _backups.ViewEndTicks == 0
        ? Math.Max(_views.EndTicks, _backups.ViewEndTicks)
        : Math.Min(_views.EndTicks, _backups.ViewEndTicks);

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        for (var i = 0; i < commands.Length; i++)
        {
            if (commands[i].TimeTicks >= _cut?.TimeTicks)
            {
                Write();
                MaybeCut(commands[i].Position.Index - 1);
            }

            context.SetResult(i, Apply(commands[i], context.IsResultWanted(i)));
            _state.AppliedIndex = commands[i].Position.Index;
            if (_pending.SizeBytes > PendingBytesMax || _pending.HasUnseen)
            {
                Write();
            }
        }

        FreeViewsUntil(_state.TimeTicks);
        _state.AppliedIndex = context.LastIndex;
        if (commands.Length > 0 || WrittenIndex > 0)
        {
            // Without this condition, a store without keys would need a database. The index of other entries is stored
            // too, because a snapshot stays on disk until its index is durable.
            Write();
        }

        return commands.Length;
    }

    /// <summary>Answers with a <see cref="RegionView"/>, because an answer can need the disk.</summary>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query) => context.Return(
        RegionFormat.SplitQuery(query) switch
        {
            (RegionQueryKind.ScanBackup, var body) => (IAnswer)_backups.Scan(body),
            (RegionQueryKind.ScanView, var body) => _views.Scan(body),
            (RegionQueryKind.ReadRows, var body) => _backups.ReadRows(body),
            (RegionQueryKind.Repeat, { Length: > sizeof(ulong) } body) =>
                Freeze(body[sizeof(ulong)..], new ByteReader(body).UInt64()),
            _ => Freeze(query, _state.LastRow),
        });

    /// <summary>Passes the keys and their index to a function, before the first command of this time.</summary>
    public void PlanCut(long timeTicks, Action<ulong, IStorageView> receive) => _cut = (timeTicks, receive);

    /// <summary>Makes a planned cut now. All commands up to this index are written, and no later one.</summary>
    public void MaybeCut(ulong index)
    {
        _cut?.Receive(index, _storage.Freeze());
        _cut = null;
    }

    /// <summary>Frees the frozen views, which keep the storage open. No command may follow.</summary>
    public void Close() => FreeViewsUntil(long.MaxValue);

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => new RegionSnapshotWriter(_state, _keys, _storage.Freeze());

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        // The snapshot may skip an entry that replaces a view.
        _views.FreeUntil(long.MaxValue);
        _sessions.Replaced();
        _state = RegionInstallation.Run(snapshot, _keys, _storage);
        _rows.Load(_state, _storage);
        WrittenIndex = _state.AppliedIndex;
    }

    private void FreeViewsUntil(long timeTicks)
    {
        _backups.FreeUntil(timeTicks);
        _views.FreeUntil(timeTicks);
    }

    private RegionView Freeze(ReadOnlyMemory<byte> query, ulong lastRow) =>
        new(_region, _keys, _state.Report, _storage.Freeze(), query.ToArray())
        {
            TimeTicks = _state.TimeTicks,
            LastRow = lastRow,
            Intents = _rows.HasKeys ? BlockedReads.Find(_rows, query, lastRow, _state.TimeTicks) : [],
            LaterIntents = lastRow > 0 && lastRow < _state.LastRow ? BlockedReads.FindLater(_rows, lastRow) : [],
            Unfinished = RegionFormat.SplitQuery(query).Kind is RegionQueryKind.ReadChunk or RegionQueryKind.CopyChunk
                ? new MovingRows([.. _rows.All], _state.FenceTicks)
                : null,
        };

    private byte[] Apply(in Command command, bool isResultWanted)
    {
        var bytes = command.Payload;
        var (kind, body) = RegionFormat.SplitCommand(bytes);
        if (NeedsWriteFirst(kind))
        {
            // This batch has the index of the previous command, so it must not have the time of this one (I-16).
            Write();
        }

        _state.TimeTicks = command.TimeTicks;
        if (_state.IsRestored)
        {
            RestoredRegion.Continue(_state);
        }

        if (RequestFormat.IsOpen(bytes.Span))
        {
            _sessions.Open(_state, command.Position.Index, command.TimeTicks);
            return RequestFormat.EncodeOpened(command.Position.Index);
        }

        if (kind == default || !RequestFormat.TryReadCommand(bytes.Span, out var position))
        {
            return new RegionResult { Status = RegionStatus.Invalid }.Encode();
        }

        return kind switch
        {
            _ when RegionFormat.IsWrite(kind) || RegionFormat.HasSteps(kind) =>
                ApplyWrite(position, kind, body, isResultWanted),
            RegionCommandKind.Expire => _expiry.Apply(_state, body).Encode(),
            RegionCommandKind.Backup => _backups.Apply(_state, body).Encode(),
            RegionCommandKind.PrepareMove => _moves.Prepare(_state, body).Encode(),
            RegionCommandKind.Ingest or RegionCommandKind.IngestRows => _moves.Ingest(_state, kind, body).Encode(),
            RegionCommandKind.AbortMove => _moves.Abort(body).Encode(),
            RegionCommandKind.FinishMove => _moves.Finish(_state, body).Encode(),
            RegionCommandKind.Repair => _moves.Repair(_state, body).Encode(),
            RegionCommandKind.RaiseRevision => RaiseRevision(body).Encode(),
            RegionCommandKind.ShareKeys or RegionCommandKind.ShareNumbers => Share(kind).Encode(),
            RegionCommandKind.ReserveForRead => _reservations.Apply(_state, body).Encode(),
            _ => throw new InvalidDataException(
                $"the entry at {command.Position} needs a later version of Sampan: update this store"),
        };
    }

    private byte[] ApplyWrite(
        in SessionPosition position, RegionCommandKind kind, ReadOnlyMemory<byte> body, bool isWanted)
    {
        if (_sessions.Begin(position, _state.TimeTicks) is { } known)
        {
            return known;
        }

        // NotHere is stored like any other result. Otherwise a late copy of the command could take effect here after
        // the keys have returned, and its caller has sent it to another region.
        (_conflicts.Session, _conflicts.Count) = (position.Session, 0);
        var result = RegionBackups.TryBeginChange(_state) ? Run(kind, body) : RegionResult.OfDelay(_region, Report);
        _answeredConflicts += isWanted ? _conflicts.Count : 0;
        _sessions.End(position, result);
        return isWanted ? result.Encode() : [];
    }

    private RegionResult RaiseRevision(ReadOnlyMemory<byte> body)
    {
        if (RevisionRaise.Decode(body) is not { } least)
        {
            return new RegionResult { Status = RegionStatus.Invalid };
        }

        _state.Revision = Math.Max(_state.Revision, least);
        return new RegionResult { Status = RegionStatus.Done, Revision = _state.Revision, Region = _state.Report };
    }

    private RegionResult Share(RegionCommandKind kind)
    {
        _state.SharesKeys = true;
        _state.SharesNumbers |= kind == RegionCommandKind.ShareNumbers;
        return new RegionResult { Status = RegionStatus.Done };
    }

    private RegionResult Run(RegionCommandKind kind, ReadOnlyMemory<byte> body) =>
        RegionFormat.HasSteps(kind) ? _transactions.Run(_state, kind, body) : _writer.Run(_state, kind, body);

    // Nothing may be pending before a view is frozen, or a whole chunk is added or deleted.
    private static bool NeedsWriteFirst(RegionCommandKind kind) => kind
        is RegionCommandKind.Backup or RegionCommandKind.Ingest or RegionCommandKind.FinishMove
        or RegionCommandKind.IngestRows or RegionCommandKind.Repair or RegionCommandKind.ViewStep;

    private void Write()
    {
        _sessions.Store();
        _rows.Store();
        _pending.Put(_keys.State, _state.Encode());
        _pending.Write();
        WrittenIndex = _state.AppliedIndex;
    }
}
