using Sampan.Base;
using Sampan.Engine;
using Sampan.Json;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions.Machine.Reads;

/// <summary>
/// A region at one point in time, and a query about it. One thread at a time can use it, while more commands are
/// applied.
/// </summary>
internal sealed class RegionView : IDividedAnswer
{
    private readonly GroupId _region;
    private readonly RegionKeys _keys;
    private readonly IStorageView _view;
    private readonly ReadOnlyMemory<byte> _query;
    private KeyReads? _reads;

    /// <summary>A view that disposes the one of the storage.</summary>
    public RegionView(
        GroupId region, RegionKeys keys, in RegionReport report, IStorageView view, ReadOnlyMemory<byte> query)
    {
        _region = region;
        _keys = keys;
        Report = report;
        _view = view;
        _query = query;
    }

    /// <summary>The range, the version and the open move.</summary>
    public RegionReport Report { get; }

    /// <summary>The time of the region, by which keys have expired.</summary>
    public long TimeTicks { get; init; }

    /// <summary>The intents for which the query must wait if it meets their keys.</summary>
    public IReadOnlyList<TransactionRow> Intents { get; init; } = [];

    /// <summary>The intents for which the query does not wait, because they were stored after it began.</summary>
    public IReadOnlyList<TransactionRow> LaterIntents { get; init; } = [];

    /// <inheritdoc cref="RegionState.LastRow"/>
    public ulong LastRow { get; init; }

    /// <summary>The rows of the region, if the query is for a chunk.</summary>
    public MovingRows? Unfinished { get; init; }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> ReadAnswer() => Answer();

    /// <inheritdoc/>
    public IReadOnlyList<Action>? PlanReads(int readsMax)
    {
        if (RequestFormat.TryReadResultQuery(_query.Span, out _))
        {
            return null;
        }

        var (kind, fields) = RegionFormat.SplitQuery(_query);
        return kind switch
        {
            RegionQueryKind.Get or RegionQueryKind.GetEach => FindReads(kind, new(fields))?.Plan(readsMax) ?? [],
            RegionQueryKind.Describe => [],
            _ => null,
        };
    }

    /// <summary>
    /// Answers the query; this can read from the disk. The answer is a <see cref="RegionResult"/>, or the result of a
    /// command for which the query asks.
    /// </summary>
    public byte[] Answer()
    {
        if (RequestFormat.TryReadResultQuery(_query.Span, out var position))
        {
            return ResultOf(position);
        }

        var (kind, fields) = RegionFormat.SplitQuery(_query);
        if (kind == RegionQueryKind.ReadChunk)
        {
            return Report.Move is { } move
                ? IngestEntry.Encode(
                    _region, move, Report.Revision, _keys, _view, TimeTicks, Unfinished?.Within(move.Chunk))
                : [];
        }

        var body = new ByteReader(fields);
        if (kind == RegionQueryKind.CopyChunk)
        {
            return CopyChunk(body);
        }

        var result = kind switch
        {
            RegionQueryKind.Get when FindReads(kind, body) is { } reads => Get(reads),
            RegionQueryKind.GetEach when FindReads(kind, body) is { } reads => GetEach(reads),
            RegionQueryKind.Scan or RegionQueryKind.ScanBack or RegionQueryKind.ScanKeys or RegionQueryKind.Count =>
                Scan(body, kind),
            RegionQueryKind.Describe => With(RegionStatus.Done),
            RegionQueryKind.FindChunk => FindChunk(body),
            _ => With(RegionStatus.Invalid),
        };
        return result.Encode();
    }

    /// <inheritdoc/>
    public void Dispose() => _view.Dispose();

    private RegionResult With(RegionStatus status) =>
        new() { Status = status, Revision = Report.Revision, Region = Report };

    private RegionResult FindChunk(ByteReader body)
    {
        // During a move, this finds the chunk of the following one.
        var search = ChunkSearch.ReadFrom(ref body);
        var left = Report is { Range: { } range, Move: { } move } ? range.Without(move.Chunk) : Report.Range;
        return !body.IsComplete ? With(RegionStatus.Invalid) : new RegionResult
        {
            Status = RegionStatus.Done,
            Revision = Report.Revision,
            Region = Report,
            Chunk = new ChunkFinder(search, _keys, _view).Find(Report with { Range = left }),
        };
    }

    // The command must not become too large. The rescue lists all unfinished writes of these keys, also omitted ones.
    private byte[] CopyChunk(ByteReader body)
    {
        var copy = OpenMove.ReadFrom(ref body);
        var search = ChunkSearch.ReadFrom(ref body) with { MayEmptyRegion = true };
        return body.IsComplete && !copy.Chunk.IsEmpty
            && new ChunkFinder(search, _keys, _view).Find(Report with { Range = copy.Chunk }) is { } chunk
            ? IngestEntry.EncodeCopy(
                copy with { Chunk = chunk }, _keys, _view, TimeTicks, Unfinished?.Within(chunk, search.Limit / 3))
            : [];
    }

    // Returns null if the query is invalid.
    private KeyReads? FindReads(RegionQueryKind kind, ByteReader body)
    {
        if (_reads is not null)
        {
            return _reads;
        }

        var keys = kind == RegionQueryKind.GetEach ? BatchFormat.TryReadKeys(body)
            : body.Bytes() is var key && body.IsComplete ? [key]
            : null;
        return _reads = keys is null ? null : new KeyReads(_view, _keys, keys);
    }

    private RegionResult Get(KeyReads reads)
    {
        var key = reads.Keys[0];
        if (!Report.Serves(key.Span))
        {
            return With(RegionStatus.NotHere);
        }

        return HasIntent(key.Span)
            ? Delay(key, KeyRange.Of(key.Span))
            : new RegionResult { Status = RegionStatus.Done, Revision = Report.Revision, Found = [Read(reads, 0)] };
    }

    private RegionResult Delay(ReadOnlyMemory<byte> key, KeyRange read)
    {
        // If the home of an intent does not answer, the read cannot succeed, so no write needs to wait for it.
        var met = Intents.Where(intent => intent.Meets(read)).ToList();
        var isBusy = met.Exists(one => one.NeedsReservation) && met.TrueForAll(one => one.DeadlineTicks > TimeTicks);
        return RegionResult.OfDelay(_region, Report, new(key, LastRow, isBusy ? read : null));
    }

    private bool HasIntent(ReadOnlySpan<byte> key)
    {
        for (var i = 0; i < Intents.Count; i++)
        {
            if (Intents[i].Covers(key))
            {
                return true;
            }
        }

        return false;
    }

    // See BatchFormat.ResultOfGet.
    private RegionResult GetEach(KeyReads reads)
    {
        var keys = reads.Keys;
        var (found, servesAll) = (new List<FoundKey>(keys.Length), true);
        for (var bytes = 0; found.Count < keys.Length && bytes < RegionLimits.PageBytes;)
        {
            var key = keys[found.Count].Span;
            if (HasIntent(key))
            {
                // Clients of all releases then read each remaining key alone, so only this one waits.
                break;
            }

            servesAll &= Report.Serves(key);
            found.Add(Read(reads, found.Count));
            bytes += found[^1].Value.Length;
        }

        return new RegionResult { Status = RegionStatus.Done, Found = found, Region = servesAll ? null : Report };
    }

    private FoundKey Read(KeyReads reads, int position) => reads.Read(position) is { IsEmpty: false } bytes
        && StoredValue.Decode(bytes) is var stored && !stored.HasExpired(TimeTicks)
            ? new FoundKey(default, stored.Revision, stored.Value) { ExpiresTicks = stored.ExpiresTicks }
            : default;

    private RegionResult Scan(ByteReader body, RegionQueryKind kind)
    {
        var isBack = kind == RegionQueryKind.ScanBack;
        var start = body.Bytes();
        var end = body.Bytes();
        var keysMax = Math.Min(body.Int32(), RegionLimits.KeysMax);
        var wanted = end.IsEmpty ? KeyRange.From(start) : KeyRange.Between(start, end);
        if (!body.IsComplete || wanted.IsEmpty || keysMax <= 0)
        {
            return With(RegionStatus.Invalid);
        }

        var first = isBack ? wanted.LastKey() : start;
        return Report.Serves(first.Span)
            ? Scan(ServedPartOf(wanted, isBack), wanted, keysMax, kind)
            : With(RegionStatus.NotHere);
    }

    private RegionResult Scan(in KeyRange served, in KeyRange wanted, int keysMax, RegionQueryKind kind)
    {
        var isBack = kind == RegionQueryKind.ScanBack;
        var isCut = isBack ? wanted.BeginsBefore(served) : wanted.EndsAfter(served);
        var next = !isCut ? default(ReadOnlyMemory<byte>?) : isBack ? served.Start : served.End;
        var range = _keys.Range(served);
        using var cursor = isBack ? _view.ScanBack(range) : _view.Scan(range);
        var (found, rest) = KeyPage.Read(cursor, kind, keysMax, TimeTicks);
        var page = rest is { } cut
            ? served.Within(isBack ? KeyRange.From(cut) : KeyRange.Between(default, cut))
            : served;
        if (Intents.FirstOrDefault(intent => intent.Meets(page)) is { } met)
        {
            // A range intent can begin with a key that the caller may not read.
            return Delay(page.Contains(met.Key.Span) ? met.Key : page.Start, page);
        }

        return new RegionResult
        {
            Status = RegionStatus.Done,
            Revision = Report.Revision,
            Failed = LaterIntents.Any(intent => intent.Meets(page)) ? RegionResult.SkippedIntent : 0,
            Found = found,
            Next = rest ?? next,
        };
    }

    // The region serves the key with which the scan begins. The part ends where the region or the chunk of its open
    // move cuts the range.
    private KeyRange ServedPartOf(in KeyRange wanted, bool isBack)
    {
        var part = Report.Range is { } range ? wanted.Within(range) : wanted;
        return Report.Move is not { } move || !part.Overlaps(move.Chunk) ? part
            : isBack ? part.After(move.Chunk)
            : KeyRange.Between(part.Start, move.Chunk.Start);
    }

    private byte[] ResultOf(in SessionPosition position)
    {
        if (!_view.TryRead(_keys.Session(position.Session), out var bytes))
        {
            return [(byte)ResultKind.UnknownSession];
        }

        var session = StoredSession.Decode(bytes);
        return position.Sequence < session.Unanswered ? [(byte)ResultKind.Forgotten]
            : session.FindResult(position.Sequence) is { } result ? result
            : _view.TryRead(_keys.Result(position.Session, position.Sequence), out var stored)
                && RegionSessions.IsOf(stored, position.Sequence) ? stored[8..].ToArray()
            : [(byte)ResultKind.NotApplied];
    }
}
