using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Routing;

namespace Sampan;

/// <summary>Reads and raises the revisions of all regions, so that none goes back after a restore.</summary>
internal sealed class StoreRevisions(RegionRouter router)
{
    /// <inheritdoc cref="RevisionRaise.RevisionMax"/>
    public const ulong RevisionMax = RevisionRaise.RevisionMax;

    /// <summary>Returns a number that no revision of an earlier write exceeds, even if its key was deleted.</summary>
    public Task<ulong> ReadHighestAsync(CancellationToken cancellation) => VisitAsync(
        static (region, ended) => region.ReadAsync(RegionFormat.Describe(), ReadConsistency.Linearizable, ended),
        cancellation);

    /// <summary>Gives all later writes a higher revision than this one. All stores must know the command.</summary>
    public Task RaiseAsync(ulong least, CancellationToken cancellation) =>
        VisitAsync((region, ended) => region.MoveAsync(RevisionRaise.Encode(least), ended), cancellation);

    // Visits the region of each key, and returns the highest revision. Keys can move meanwhile:
    // 1. A key counts as visited only if the region serves it, so it is not in the chunk of an open move.
    // 2. A move that begins later gives the revision of its source region to the target region.
    private async Task<ulong> VisitAsync(
        Func<RegionClient, CancellationToken, ValueTask<RegionResult>> send, CancellationToken cancellation)
    {
        var highest = 0UL;
        for (ReadOnlyMemory<byte>? next = ReadOnlyMemory<byte>.Empty; next is { } key;)
        {
            var result = await router.SendAsync(key, key, SendAsync, ReadConsistency.Linearizable, cancellation)
                .ConfigureAwait(false);
            if (result.Region is not { Range: { } range } report)
            {
                throw new CommandException(
                    "The region cannot read the request: its stores run a different version of Sampan.");
            }

            highest = Math.Max(highest, report.Revision);
            next = report.Move is { } move && key.Span.SequenceCompareTo(move.Chunk.Start.Span) < 0 ? move.Chunk.Start
                : range.IsUnbounded ? default(ReadOnlyMemory<byte>?)
                : range.End;
        }

        return highest;

        async ValueTask<RegionResult> SendAsync(RegionClient region, ReadOnlyMemory<byte> key, CancellationToken ended)
        {
            var result = await send(region, ended).ConfigureAwait(false);
            return result.Region?.Serves(key.Span) == false
                ? new RegionResult { Status = RegionStatus.NotHere, Region = result.Region }
                : result;
        }
    }
}
