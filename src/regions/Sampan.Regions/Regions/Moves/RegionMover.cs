using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Protocol;
using Sampan.Routing;

namespace Sampan.Regions.Moves;

/// <summary>
/// Moves keys from one region to another, a chunk at a time. Each entry can arrive late, twice, or from two stores; the
/// state machines decide (<see cref="RegionMoves"/>). So any store may continue a move, at any time.
/// </summary>
internal sealed class RegionMover
{
    private readonly Func<GroupId, RegionClient> _open;

    /// <summary>A mover that reaches regions in this way.</summary>
    public RegionMover(Func<GroupId, RegionClient> open) => _open = open;

    /// <summary>
    /// Moves the next chunk, or ends a move that another store has begun. Returns whether there may be more to do.
    /// </summary>
    /// <param name="source">The region with the keys.</param>
    /// <param name="target">The region that gets them: an empty one, or a neighbor.</param>
    /// <param name="search">Says which keys.</param>
    /// <param name="cancellation">Ends the wait. The next call continues the move.</param>
    /// <param name="series">Lets a move find the chunk of the next call, whose search may differ in size only.</param>
    public async Task<bool> MoveNextAsync(
        GroupId source, GroupId target, ChunkSearch search, CancellationToken cancellation, MoveSeries? series = null)
    {
        var from = _open(source);
        if (series?.Next is { } next)
        {
            // The target region has just answered.
            series.Next = await MoveAsync(from, _open(target), next, search, cancellation).ConfigureAwait(false);
            return true;
        }

        // Both reads of the source region are local, because they would wait behind the writes of clients. An old state
        // only leads to entries that are late.
        var found = await from.ReadAsync(RegionFormat.FindChunk(search), ReadConsistency.Local, cancellation)
            .ConfigureAwait(false);
        if (found.Region?.Move is { } open)
        {
            await EndAsync(from, source, open, cancellation).ConfigureAwait(false);
            return true;
        }

        if (found is not { Chunk: { } chunk, Region: { } report })
        {
            return false;
        }

        // The keys are unavailable from the next entry on, so the target region must answer.
        var into = _open(target);
        await into.ReadAsync(RegionFormat.Describe(), ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
        var move = new OpenMove(target, report.Version, chunk);
        var following = await MoveAsync(from, into, move, series is null ? null : search, cancellation)
            .ConfigureAwait(false);
        series?.Next = following;
        return true;
    }

    /// <summary>Ends the open move of a region, if it has one.</summary>
    public async Task EndAsync(GroupId source, CancellationToken cancellation)
    {
        var from = _open(source);
        var found = await from.ReadAsync(RegionFormat.Describe(), ReadConsistency.Linearizable, cancellation)
            .ConfigureAwait(false);
        if (found.Region?.Move is { } open)
        {
            await EndAsync(from, source, open, cancellation).ConfigureAwait(false);
        }
    }

    // Returns the following move, which a search finds while the target region adds the chunk; null if there is none.
    private static async Task<OpenMove?> MoveAsync(
        RegionClient from, RegionClient into, OpenMove move, ChunkSearch? search, CancellationToken cancellation)
    {
        var prepared = await from.MoveAsync(RegionFormat.PrepareMove(move), cancellation).ConfigureAwait(false);
        if (prepared.Status != RegionStatus.Done)
        {
            // The range has changed meanwhile.
            return null;
        }

        var ingest = await from.ReadBytesAsync(RegionFormat.ReadChunk(), ReadConsistency.Local, cancellation)
            .ConfigureAwait(false);
        if (ingest.IsEmpty)
        {
            return null;
        }

        var deciding = into.MoveAsync(ingest, cancellation).AsTask();
        var searching = search is { } some
            ? from.ReadAsync(RegionFormat.FindChunk(some), ReadConsistency.Local, cancellation).AsTask()
            : deciding;
        var results = await Task.WhenAll(deciding, searching).ConfigureAwait(false);
        var finished = await FinishAsync(from, results[0], cancellation).ConfigureAwait(false);
        return results is [{ Outcome.IsMoved: true }, { Chunk: { } chunk }]
            && finished is { Status: RegionStatus.Done, Region: { } report }
            ? new OpenMove(move.Target, report.Version, chunk)
            : null;
    }

    // The target region says whether it has the chunk. Otherwise it never accepts it, and the source region serves it
    // again.
    private async Task EndAsync(RegionClient from, GroupId source, OpenMove move, CancellationToken cancellation)
    {
        var decided = await _open(move.Target)
            .MoveAsync(RegionFormat.AbortMove(source, move.Version), cancellation).ConfigureAwait(false);
        await FinishAsync(from, decided, cancellation).ConfigureAwait(false);
    }

    private static async Task<RegionResult?> FinishAsync(
        RegionClient source, RegionResult decided, CancellationToken cancellation) => decided.Outcome is { } outcome
            ? await source.MoveAsync(RegionFormat.FinishMove(outcome), cancellation).ConfigureAwait(false)
            : null;
}
