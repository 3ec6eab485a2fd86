using System.Text.Json;
using Sampan.Base;
using Sampan.Json;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Placement.Queries;
using Sampan.Placement.Rules;
using Sampan.Placement.State;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions;

/// <summary>
/// Hides the bounds of regions from a user who has no permission for them, because any key can become such a bound.
/// One caller at a time.
/// </summary>
/// <remarks>
/// A range is cut to the span from its first permitted key to its last one. Each bound is then a permitted key or the
/// bound of a permission, and every permitted key keeps its region.
/// </remarks>
/// <param name="permitted">The ranges that the user may read or write, in any order. Most answers need none.</param>
internal sealed class VisibleKeys(IEnumerable<KeyRange> permitted)
{
    // A client also needs the regions of its messages, and of the records of its sequences.
    private KeyRange[] Ranges => field ??=
    [
        .. permitted, .. permitted.Select(range => SequenceKeys.RecordsOf(range)), KeyRange.Of(OutboxKeys.Next.Span),
    ];

    /// <summary>Returns the answer of a region or the placement group, as the user gets it.</summary>
    public ReadOnlyMemory<byte> Cut(GroupId group, ReadOnlyMemory<byte> request, ReadOnlyMemory<byte> answer)
    {
        if (group == RegionNumber.Placement)
        {
            var hasRoutes = IsForRoutes(request.Span) && answer.Span is [(byte)ResultKind.Value, ..];
            return hasRoutes ? CutRoutes(answer) : answer;
        }

        var kind = RegionFormat.SplitCommand(request).Kind;
        var isBatch = kind == RegionCommandKind.WriteEach || RegionFormat.HasSteps(kind);
        return isBatch ? CutBatch(answer) : CutResult(answer);
    }

    /// <summary>Returns the span of the visible keys in a range; null if there is none.</summary>
    public KeyRange? Cut(KeyRange? keys)
    {
        if (keys is not { } range)
        {
            return null;
        }

        KeyRange? span = null;
        foreach (var visible in Ranges)
        {
            if (visible.Overlaps(range))
            {
                var part = visible.Within(range);
                span = span is { } others ? Enclose(others, part) : part;
            }
        }

        return span;
    }

    private static KeyRange Enclose(in KeyRange one, in KeyRange other)
    {
        var first = one.BeginsBefore(other) ? one : other;
        return first.Join(one.EndsAfter(other) ? one : other);
    }

    private static bool IsForRoutes(ReadOnlySpan<byte> query) => query is [RequestFormat.Query, .. var named]
        && RequestFormat.TryReadName(ref named, out var name) && name.SequenceEqual("read-routes"u8);

    private byte[] CutRoutes(ReadOnlyMemory<byte> answer)
    {
        var type = PlacementJson.Default.RoutingTable;
        var table = JsonSerializer.Deserialize(answer.Span[1..], type);
        Invariant.Holds(table is not null);
        var routes = table.Routes.Select(route => new Route
        {
            Region = route.Region,
            Version = route.Version,
            Keys = KeyBounds.Of(Cut(route.Keys?.Range)),
            Leader = route.Leader,
            Voters = route.Voters,
            Learners = route.Learners,
        });
        table = table with { Routes = [.. routes.Where(route => route.Keys is not null)] };
        return [(byte)ResultKind.Value, .. JsonSerializer.SerializeToUtf8Bytes(table, type)];
    }

    // See BatchFormat.ResultOfWrite.
    private ReadOnlyMemory<byte> CutBatch(ReadOnlyMemory<byte> answer)
    {
        if (RegionResult.TryDecode(answer) is not { Status: RegionStatus.Done } batch)
        {
            return CutResult(answer);
        }

        FoundKey[] results = [.. batch.Found.Select(one => one with { Value = CutResult(one.Value) })];
        return new RegionResult { Status = batch.Status, Revision = batch.Revision, Found = results }.Encode();
    }

    private ReadOnlyMemory<byte> CutResult(ReadOnlyMemory<byte> answer)
    {
        if (RegionResult.TryDecode(answer) is not { Region: { } report } result)
        {
            return answer;
        }

        var move = report.Move is { } open && Cut(open.Chunk) is { } chunk
            ? open with { Chunk = chunk }
            : default(OpenMove?);
        return new RegionResult
        {
            Status = result.Status,
            Revision = result.Revision,
            Found = result.Found,
            Intent = result.Intent,
            Region = report with { Range = Cut(report.Range), Move = move },
        }.Encode();
    }
}
