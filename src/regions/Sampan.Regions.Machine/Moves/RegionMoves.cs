using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.Ranges;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Moves;

/// <summary>
/// Moves chunks between regions. Each entry can arrive late, twice, or from two agents: one that is not valid (anymore)
/// changes nothing, and its result has the present state.
/// </summary>
/// <remarks>
/// Each key always has exactly one owner:
/// <list type="number">
/// <item>After <c>PrepareMove</c>, the source region serves the chunk again only after <c>FinishMove</c> with an
/// aborted outcome.</item>
/// <item>An agent proposes <c>FinishMove</c> only with an outcome that it read from the target region.</item>
/// <item>An outcome never changes, and is never forgotten, so a late <c>Ingest</c> finds it.</item>
/// </list>
/// </remarks>
internal sealed class RegionMoves
{
    private readonly GroupId _region;
    private readonly RegionKeys _keys;
    private readonly PendingChanges _pending;
    private readonly KeyExpiry _expiry;
    private readonly TransactionTable _rows;

    /// <summary>The moves of one region.</summary>
    public RegionMoves(
        GroupId region, RegionKeys keys, PendingChanges pending, KeyExpiry expiry, TransactionTable rows) =>
        (_region, _keys, _pending, _expiry, _rows) = (region, keys, pending, expiry, rows);

    /// <summary>Begins a move out of this region.</summary>
    public RegionResult Prepare(RegionState state, ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        var move = OpenMove.ReadFrom(ref reader);
        if (!reader.IsComplete || move.Chunk.IsEmpty || move.Target == _region || move.Target == default)
        {
            return Invalid();
        }

        if (move.Version != state.Version || state.Move is not null || state.Range is not { } range
            || !range.Includes(move.Chunk) || !(range.StartsWith(move.Chunk) || !range.EndsAfter(move.Chunk)))
        {
            return Present(state, RegionStatus.Unchanged);
        }

        if (!RegionBackups.TryBeginChange(state))
        {
            return Present(state, RegionStatus.Unchanged);
        }

        state.Move = move with { Chunk = move.Chunk.Copy() };
        if (range.Without(move.Chunk) is { } kept)
        {
            new RangeIntents(_rows).Cut(state, range.StartsWith(move.Chunk) ? kept.Start : move.Chunk.Start);
        }

        return Present(state, RegionStatus.Done);
    }

    /// <summary>Ends the open move of this region. Nothing may be pending, and the caller writes afterwards.</summary>
    public RegionResult Finish(RegionState state, ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        var outcome = MoveOutcome.ReadFrom(ref reader);
        if (!reader.IsComplete)
        {
            return Invalid();
        }

        if (state.Move is not { } move || move.Version != outcome.Move || state.Range is not { } range)
        {
            return Present(state, RegionStatus.Unchanged);
        }

        state.Move = null;
        if (outcome.IsMoved)
        {
            // The same batch changes the range. So if the range returns, there are no old keys.
            _pending.DeleteRange(_keys.Range(move.Chunk));
            _pending.Written.AddChunk(move.Chunk);
            state.Range = range.Without(move.Chunk);
            _rows.Keep(state.Range);
            state.Version = Math.Max(state.Version, outcome.Version);
            state.LastTarget = move.Target;
        }
        else
        {
            state.Version++;
        }

        return Present(state, RegionStatus.Done);
    }

    /// <summary>
    /// Adds a chunk to this region, or records that it does not. Nothing may be pending, and the caller writes
    /// afterwards.
    /// </summary>
    public RegionResult Ingest(RegionState state, RegionCommandKind kind, ReadOnlyMemory<byte> body)
    {
        // An agent that paused after its PrepareMove can read the chunk of a later move, to another region.
        if (IngestEntry.TryRead(body, kind) is not { } entry || entry.Target != _region)
        {
            return Invalid();
        }

        if (Known(entry.Source, entry.Version) is { } known)
        {
            return Decided(known, RegionStatus.Unchanged);
        }

        // A region with an open move aborts. Otherwise two regions could wait for each other.
        var chunk = entry.Chunk;
        var isAdjacent = state.Range is not { } range || range.IsFollowedBy(chunk) || chunk.IsFollowedBy(range);
        if (state.Move is not null || !isAdjacent)
        {
            return Record(entry.Source, new MoveOutcome(entry.Version, IsMoved: false, Version: 0));
        }

        _pending.PutChunk(_keys, entry.Contents);
        _pending.Written.AddChunk(chunk);
        foreach (var (key, value) in entry.Contents)
        {
            _expiry.Move(state, key.Span, fromTicks: 0, StoredValue.Decode(value).ExpiresTicks);
        }

        foreach (var row in entry.Unfinished?.Rows ?? [])
        {
            state.SharesKeys |= row.Need.Number is not null;
            state.SharesNumbers |= row.Need is { Kind: RowKind.Check, Number: not null };
            if (row.Kind == RowKind.Range)
            {
                state.BeginRanges();
            }

            _rows.Add(state, row);
        }

        state.FenceTicks = Math.Max(state.FenceTicks, entry.Unfinished?.FenceTicks ?? 0);
        state.Range = Extend(state.Range, chunk).Copy();
        state.Version = Math.Max(state.Version, entry.Version) + 1;
        state.Revision = Math.Max(state.Revision, entry.Revision);
        return Record(entry.Source, new MoveOutcome(entry.Version, IsMoved: true, state.Version));
    }

    /// <summary>Records that this region will not add a chunk, unless it has decided before.</summary>
    public RegionResult Abort(ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        var source = new GroupId(reader.UInt64());
        var version = reader.UInt64();
        return !reader.IsComplete || source == _region ? Invalid()
            : Known(source, version) is { } known ? Decided(known, RegionStatus.Unchanged)
            : Record(source, new MoveOutcome(version, IsMoved: false, Version: 0));
    }

    /// <summary>
    /// Gives up the open move and the keys that other regions have (<see cref="Rescue.RescueSteps"/>). Nothing may be
    /// pending, and the caller writes afterwards.
    /// </summary>
    public RegionResult Repair(RegionState state, ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        var (version, kept, least) = (reader.UInt64(), reader.Range(), reader.UInt64());
        if (!reader.IsComplete || kept?.IsEmpty == true)
        {
            return Invalid();
        }

        if (version != state.Version || (kept is { } some && state.Range?.Includes(some) != true))
        {
            return Present(state, RegionStatus.Unchanged);
        }

        if (state.Range is { } range && (kept is not { } first || range.BeginsBefore(first)))
        {
            _pending.DeleteRange(_keys.Range(kept is { } next ? KeyRange.Between(range.Start, next.Start) : range));
        }

        if (state.Range is { } all && kept is { } last && all.EndsAfter(last))
        {
            _pending.DeleteRange(_keys.Range(all.After(last)));
        }

        RegionBackups.Interrupt(state);
        _rows.Keep(kept);
        (state.Range, state.Move) = (kept?.Copy(), null);
        (state.Version, state.Revision) = (Math.Max(version, least), Math.Max(state.Revision, least));
        return Present(state, RegionStatus.Done);
    }

    private static KeyRange Extend(KeyRange? range, in KeyRange chunk) =>
        range is not { } some ? chunk
        : some.IsFollowedBy(chunk) ? some.Join(chunk)
        : chunk.Join(some);

    private static RegionResult Invalid() => new() { Status = RegionStatus.Invalid };

    private static RegionResult Present(RegionState state, RegionStatus status) =>
        new() { Status = status, Revision = state.Revision, Region = state.Report };

    private static RegionResult Decided(in MoveOutcome outcome, RegionStatus status) =>
        new() { Status = status, Outcome = outcome };

    // Returns the outcome of this move or of a later one from the same region.
    private MoveOutcome? Known(GroupId source, ulong version) =>
        _pending.TryRead(_keys.Outcome(source), out var stored)
        && MoveOutcome.ReadFrom(stored) is var outcome && outcome.Move >= version
            ? outcome
            : null;

    private RegionResult Record(GroupId source, in MoveOutcome outcome)
    {
        var writer = new ByteWriter();
        outcome.WriteTo(writer);
        _pending.Put(_keys.Outcome(source), writer.ToArray());
        return Decided(outcome, RegionStatus.Done);
    }
}
