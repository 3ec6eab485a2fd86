using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Machine.Outbox;
using Sampan.Regions.Machine.Ranges;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Writes;

/// <summary>
/// Executes writes. Each operation sees the effects of the one before it, and a write takes effect as a whole or not
/// at all.
/// </summary>
internal sealed class KeyWriter
{
    private readonly GroupId _region;
    private readonly RegionKeys _keys;
    private readonly PendingChanges _pending;
    private readonly KeyExpiry _expiry;
    private readonly KeyConflicts _conflicts;

    // How many keys the current write has deleted by ranges.
    private int _deleted;

    /// <summary>A writer for one region.</summary>
    public KeyWriter(
        GroupId region, RegionKeys keys, PendingChanges pending, KeyExpiry expiry, KeyConflicts conflicts) =>
        (_region, _keys, _pending, _expiry, _conflicts) = (region, keys, pending, expiry, conflicts);

    /// <summary>Executes the operations that read a range.</summary>
    public required RangeReads Ranges { get; init; }

    /// <summary>Executes the operations that send a message.</summary>
    public required RegionOutbox Outbox { get; init; }

    /// <summary>How many bytes the latest write has stored and returned. The caller can reset it.</summary>
    public long Bytes { get; set; }

    /// <summary>Executes an encoded write.</summary>
    public RegionResult Run(RegionState state, RegionCommandKind kind, ReadOnlyMemory<byte> body) =>
        WriteOperation.TryReadAll(body, kind) is not { } all
            ? new RegionResult { Status = RegionStatus.Invalid }
        : all.Count > RegionLimits.OperationsMax ? new RegionResult { Status = RegionStatus.TooLarge }
        : kind == RegionCommandKind.WriteEach ? RunEach(state, CollectionsMarshal.AsSpan(all))
        : Run(state, CollectionsMarshal.AsSpan(all)) ?? RegionResult.OfRevision(state.Revision);

    // See BatchFormat.ResultOfWrite.
    private RegionResult RunEach(RegionState state, ReadOnlySpan<WriteOperation> operations)
    {
        var (revision, count, bytes, deleted) = (state.Revision, 0, 0L, 0);
        var results = new RegionResult?[operations.Length];
        for (; count < results.Length && bytes < RegionLimits.PageBytes && deleted < RegionLimits.KeysMax; count++)
        {
            results[count] = Run(state, operations.Slice(count, 1));
            bytes += Bytes + (results[count]?.Region is null ? 0 : RegionLimits.KeyBytesMax * 4);
            deleted += _deleted;
        }

        if (count == results.Length && Array.TrueForAll(results, static result => result is null))
        {
            return RegionResult.OfRevision(revision + 1);
        }

        var encoded = new FoundKey[count];
        for (var i = 0; i < count; i++)
        {
            revision += results[i] is null or { Status: RegionStatus.Done } ? 1UL : 0;
            encoded[i] = new FoundKey(default, 0, (results[i] ?? RegionResult.OfRevision(revision)).Encode());
        }

        return new RegionResult { Status = RegionStatus.Done, Revision = revision, Found = encoded };
    }

    /// <summary>Executes a write within this region. Returns null if the result is only the new revision.</summary>
    public RegionResult? Run(RegionState state, ReadOnlySpan<WriteOperation> operations)
    {
        (Bytes, _deleted) = (0, 0);
        if (FindRefusal(state.Report, operations) is { } refusal)
        {
            return refusal;
        }

        return _conflicts.Admit(state, operations) is { } busy
            ? RegionResult.OfDelay(_region, state.Report, new(busy))
            : Execute(state, operations, state.Revision + RegionOutbox.CountRevisions(operations), otherBytes: 0);
    }

    /// <summary>The same for operations that are admitted, and may be a part of a larger write.</summary>
    public RegionResult? Execute(
        RegionState state, ReadOnlySpan<WriteOperation> operations, ulong revision, int otherBytes)
    {
        Bytes = otherBytes;
        var result = Run(state, operations, revision, planned: null);
        state.Revision = result is null or { Status: RegionStatus.Done } ? revision : state.Revision;
        return result;
    }

    /// <summary>Lists what admitted operations would do, up to the first one that fails. No key changes.</summary>
    public RegionResult Plan(RegionState state, ReadOnlySpan<WriteOperation> operations, List<PlannedChange> planned)
    {
        Bytes = 0;
        var result = Run(state, operations, state.Revision + RegionOutbox.CountRevisions(operations), planned);
        _pending.Undo();
        return result ?? RegionResult.OfRevision(state.Revision);
    }

    /// <summary>Makes the change of an intent whose write has committed.</summary>
    public void Apply(RegionState state, TransactionRow intent, ulong revision)
    {
        // Two calls, because the entry of an unchanged time may have been deleted meanwhile.
        _expiry.Move(state, intent.Key.Span, intent.PreviousExpiresTicks, toTicks: 0);
        _expiry.Move(state, intent.Key.Span, fromTicks: 0, intent.ExpiresTicks);
        Store(_keys.Key(intent.Key.Span), intent.Kind, new StoredValue(revision, intent.Value, intent.ExpiresTicks));
        state.Revision = Math.Max(state.Revision, revision);
    }

    /// <summary>Returns why a region cannot execute operations; null if it can.</summary>
    public static RegionResult? FindRefusal(in RegionReport report, ReadOnlySpan<WriteOperation> operations)
    {
        foreach (ref readonly var operation in operations)
        {
            if (operation.Key.Length > RegionLimits.KeyBytesMax)
            {
                return new RegionResult { Status = RegionStatus.TooLarge };
            }
        }

        // Checked here and not on arrival, because entries before this one can change the range (O13).
        foreach (ref readonly var operation in operations)
        {
            if (!operation.IsServedBy(report))
            {
                return new RegionResult { Status = RegionStatus.NotHere, Region = report };
            }
        }

        return null;
    }

    private RegionResult? Run(
        RegionState state, ReadOnlySpan<WriteOperation> operations, ulong revision, List<PlannedChange>? planned)
    {
        _pending.Begin();
        var found = operations.Length > 1 ? new List<FoundKey>(operations.Length) : null;
        var position = revision - RegionOutbox.CountRevisions(operations);
        FoundKey previous = default;
        foreach (ref readonly var operation in operations)
        {
            previous = default;
            var status = operation switch
            {
                { ReadsRange: true } => Ranges.Run(state, operation, planned, out previous),
                { IsSend: true } => Send(state, operation, ++position, revision),
                _ => Run(state, operation, revision, planned, out previous),
            };
            if (status != RegionStatus.Done)
            {
                _pending.Undo();
                return new RegionResult
                {
                    Status = status,
                    Revision = state.Revision,
                    Failed = found?.Count ?? 0,
                    Found = status == RegionStatus.ConditionFailed ? [previous] : [],
                };
            }

            found?.Add(previous);
        }

        return found is null && previous is { Revision: 0, Deleted: 0 }
            ? null
            : new RegionResult { Status = RegionStatus.Done, Revision = revision, Found = found ?? [previous] };
    }

    private RegionStatus Run(
        RegionState state,
        in WriteOperation operation,
        ulong revision,
        List<PlannedChange>? planned,
        out FoundKey previous)
    {
        // Otherwise a key that is renewed or deleted often would fill the index of expiry times. An intent needs
        // the time too: a read that ignores the intent must not find a renewed key absent.
        var mayBeIndexed = state.NextExpiryTicks != 0
            && (operation.LifeMilliseconds > 0 || operation.Kind == OperationKind.Delete || planned is not null);
        var key = _keys.Key(operation.Key.Span);
        var old = (operation.NeedsPrevious || mayBeIndexed) && _pending.TryRead(key, out var bytes)
            ? StoredValue.Decode(bytes)
            : default;
        var stored = operation.NeedsPrevious && !old.HasExpired(state.TimeTicks) ? old : default;
        previous = new FoundKey(default, stored.Revision, operation.ReturnsPrevious ? stored.Value : default)
        {
            ExpiresTicks = operation.ReturnsPrevious ? stored.ExpiresTicks : 0,
        };
        planned?.Add(new(RowKind.Check, operation.Key, default, (operation.NeedsPrevious ? stored : old).ExpiresTicks));
        Bytes += previous.Value.Length;
        var status = Bytes > RegionLimits.BytesMax ? RegionStatus.TooLarge : OperationEffects.Judge(operation, stored);
        if (status != RegionStatus.Done || operation.Kind == OperationKind.Check)
        {
            return status;
        }

        if (operation.Kind == OperationKind.DeleteRange)
        {
            previous = previous with { Deleted = DeleteRange(state, operation) };
            return RegionStatus.Done;
        }

        var expiresTicks = OperationEffects.ExpiryAfter(operation, stored, state.TimeTicks);
        _expiry.Move(state, operation.Key.Span, old.ExpiresTicks, expiresTicks);
        if (OperationEffects.ValueAfter(operation, stored) is not { } value)
        {
            return RegionStatus.NotANumber;
        }

        Bytes += value.Length;
        if (value.Length > RegionLimits.ValueBytesMax || Bytes > RegionLimits.BytesMax)
        {
            return RegionStatus.TooLarge;
        }

        var kind = operation.Kind == OperationKind.Delete ? RowKind.Delete : RowKind.Put;
        var next = new StoredValue(revision, value, expiresTicks);
        planned?[^1] = planned[^1] with { Kind = kind, Next = next };
        Store(key, kind, next);
        return RegionStatus.Done;
    }

    private RegionStatus Send(RegionState state, in WriteOperation operation, ulong position, ulong revision)
    {
        Bytes += operation.Operand.Length;
        return Bytes > RegionLimits.BytesMax
            ? RegionStatus.TooLarge
            : Outbox.Store(state, operation, position, revision);
    }

    private void Store(byte[] key, RowKind kind, in StoredValue value)
    {
        if (kind == RowKind.Delete)
        {
            _pending.Delete(key);
        }
        else
        {
            _pending.Put(key, value.Encode());
        }
    }

    private int DeleteRange(RegionState state, in WriteOperation operation)
    {
        var found = _pending.Find(
            _keys.Range(operation.Keys),
            RegionLimits.KeysMax - _deleted,
            state.NextExpiryTicks == 0 ? null : value => !StoredValue.Decode(value).HasExpired(state.TimeTicks));
        found.ForEach(_pending.Delete);
        _deleted += found.Count;
        return found.Count;
    }
}
