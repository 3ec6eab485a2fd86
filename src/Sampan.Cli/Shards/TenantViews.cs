using System.Text.Json.Nodes;
using Sampan.Documents;
using Sampan.Npgsql.Moves;
using Sampan.Operations.Views;
using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan.Cli.Shards;

/// <summary>Shows what the shard maps and the records of moves say about the shards.</summary>
/// <remarks>
/// It connects to no database. A member has no password for one, and each writer of a map could choose the host.
/// </remarks>
internal static class TenantViews
{
    private const string Closed = "The shard can be closed, so its requests can fail.";

    /// <summary>The views.</summary>
    public static View[] All => [new("tenants/list", ListAsync), new("tenants/interrupted", DescribeInterruptedAsync)];

    private static async Task<JsonObject> ListAsync(ViewRequest request)
    {
        var hasMoves = request.MayRead(MoveStatus.PrefixOf(request.Connection));
        var moves = hasMoves ? await MoveStatus.ReadAsync(request.Connection, request.Cancellation) : [];
        var rows = new List<Row>();
        foreach (var name in await MapDocument.ListAsync(request.Connection, request.Cancellation))
        {
            var (map, failure) = await ReadMapAsync(request, name);
            rows.AddRange(map is null ? [new(string.Empty, name, string.Empty, failure)] : RowsOf(map, moves));
        }

        // A move must not be on a later page.
        var shown = request.PageOf(
            rows.OrderBy(row => row.Detail is null),
            row => $"{row.Tenant} {row.Map} {row.Server} {row.State}",
            row => new JsonObject
            {
                ["name"] = row.Tenant,
                ["map"] = row.Map,
                ["document"] = ShardMap.DocumentOf(row.Map),
                ["server"] = row.Server,
                ["state"] = row.State,
                ["level"] = row.Level,
                ["detail"] = row.Detail,
                ["isTenant"] = row.IsTenant,
            });
        shown["hasMoves"] = hasMoves;
        return shown;
    }

    // Each console asks once a second, so this reads only the maps with an interrupted move.
    private static async Task<JsonObject> DescribeInterruptedAsync(ViewRequest request)
    {
        var stopped = (await MoveStatus.ReadAsync(request.Connection, request.Cancellation))
            .Where(move => !move.IsRunning);
        var found = new List<(MoveStatus Move, bool CanBeClosed)>();
        foreach (var moves in stopped.GroupBy(move => move.Map, StringComparer.Ordinal))
        {
            if ((await ReadMapAsync(request, moves.Key)).Map is { } map)
            {
                found.AddRange(
                    moves.Where(move => move.IsUnfinishedIn(map)).Select(move => (move, IsAnnounced(map, move.Shard))));
            }
        }

        if (found.Count == 0)
        {
            return new() { ["problem"] = null };
        }

        var (worst, canBeClosed) = found.MaxBy(one => one.CanBeClosed);
        var subject = $"shard {worst.Shard} of {worst.Map}";
        var text = found.Count == 1
            ? $"The move of {subject} is interrupted."
            : $"{found.Count} moves of shards are interrupted, such as that of {subject}.";
        return new()
        {
            ["problem"] = new JsonObject
            {
                ["level"] = canBeClosed ? "bad" : "warn",
                ["text"] = canBeClosed ? $"{text} {Closed}" : text,
            },
        };
    }

    // A wrong map must not hide the others.
    private static async Task<(ShardMap? Map, string Failure)> ReadMapAsync(ViewRequest request, string name)
    {
        try
        {
            return (await new MapDocument(request.Cluster, name).ReadAsync(request.Cancellation), string.Empty);
        }
        catch (ShardsException failure)
        {
            return (null, PlainText.Line(failure.Message));
        }
        catch (PublishException failure)
        {
            return (null, PlainText.Line(failure.Message));
        }
        catch (EtcdException failure) when (failure.Code == global::Grpc.Core.StatusCode.Unknown)
        {
            return (null, PlainText.Line(failure.Message));
        }
    }

    // A map has two servers for a shard from before its move closes it until the move ends or is aborted.
    private static bool IsAnnounced(ShardMap map, string shard) => map.Places[shard].Length > 1;

    private static IEnumerable<Row> RowsOf(ShardMap map, List<MoveStatus> moves)
    {
        var unfinished = moves.Where(move => move.IsUnfinishedIn(map))
            .ToDictionary(move => move.Shard, StringComparer.Ordinal);
        return map.Shards.Select(shard => RowOf(map, shard, unfinished.GetValueOrDefault(shard)));
    }

    private static Row RowOf(ShardMap map, string shard, MoveStatus? move)
    {
        var row = new Row(shard, map.Name, map.Places[shard][0], "placed") { IsTenant = map.Count is null };
        var isSuspended = map.Marks.Suspended.Contains(shard);
        var isAnnounced = IsAnnounced(map, shard);
        if (move is null && !isAnnounced)
        {
            return isSuspended ? row with { State = "suspended", Level = "warn" } : row;
        }

        var target = move?.Record.Target ?? map.Places[shard][^1];
        var (state, level) = (move?.IsRunning, isAnnounced) switch
        {
            (true, false) => ($"copying to {target}", "busy"),
            (true, true) => ($"moving to {target}", "busy"),
            (false, false) => ($"move to {target} interrupted", "warn"),
            (false, true) => ($"move to {target} interrupted", "bad"),
            (null, _) => ($"moving to {target}", "warn"),
        };
        var advice = MoveStatus.Advise(move, map.Name, shard, target);
        return row with
        {
            State = isSuspended ? $"{state}, suspended" : state,
            Level = level,
            Detail = isAnnounced ? $"{Closed} {advice}" : advice,
        };
    }

    private sealed record Row(string Tenant, string Map, string Server, string State)
    {
        public string Level { get; init; } = "plain";

        public string? Detail { get; init; }

        public bool IsTenant { get; init; }
    }
}
