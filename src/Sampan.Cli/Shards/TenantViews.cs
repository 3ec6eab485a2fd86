using System.Text.Json.Nodes;
using Sampan.Documents;
using Sampan.Operations.Views;
using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan.Cli.Shards;

/// <summary>Shows what the shard maps say about their shards. It connects to no database.</summary>
internal static class TenantViews
{
    /// <summary>The view.</summary>
    public static View List => new("tenants/list", ListAsync);

    private static async Task<JsonObject> ListAsync(ViewRequest request)
    {
        var rows = new List<Row>();
        foreach (var name in await MapDocument.ListAsync(request.Connection, request.Cancellation))
        {
            rows.AddRange(await ReadRowsAsync(request, name));
        }

        return request.PageOf(
            rows,
            row => $"{row.Tenant} {row.Map} {row.Server} {row.State}",
            row => new JsonObject
            {
                ["name"] = row.Tenant,
                ["map"] = row.Map,
                ["document"] = ShardMap.DocumentOf(row.Map),
                ["server"] = row.Server,
                ["state"] = row.State,
                ["isTenant"] = row.IsTenant,
                ["isMoving"] = row.IsMoving,
            });
    }

    // A wrong map must not hide the others.
    private static async Task<IEnumerable<Row>> ReadRowsAsync(ViewRequest request, string name)
    {
        try
        {
            return RowsOf(await new MapDocument(request.Cluster, name).ReadAsync(request.Cancellation));
        }
        catch (ShardsException failure)
        {
            return RowsFor(failure);
        }
        catch (PublishException failure)
        {
            return RowsFor(failure);
        }
        catch (EtcdException failure) when (failure.Code == global::Grpc.Core.StatusCode.Unknown)
        {
            return RowsFor(failure);
        }

        Row[] RowsFor(Exception failure) => [new(string.Empty, name, string.Empty, PlainText.Line(failure.Message))];
    }

    private static IEnumerable<Row> RowsOf(ShardMap map) => map.Shards.Select(shard => RowOf(map, shard));

    // A map has two servers for a shard from the announcement of its move until the move ends or is aborted.
    private static Row RowOf(ShardMap map, string shard)
    {
        var servers = map.Places[shard];
        var states = new List<string>();
        if (servers is [_, .., var target])
        {
            states.Add($"moving to {target}");
        }

        if (map.Marks.Suspended.Contains(shard))
        {
            states.Add("suspended");
        }

        return new(shard, map.Name, servers[0], string.Join(", ", states.DefaultIfEmpty("placed")))
        {
            IsTenant = map.Count is null,
            IsMoving = servers.Length > 1,
        };
    }

    private sealed record Row(string Tenant, string Map, string Server, string State)
    {
        public bool IsTenant { get; init; }

        public bool IsMoving { get; init; }
    }
}
