using System.Text.Json.Nodes;
using Sampan.Documents;
using Sampan.Operations.Views;
using Sampan.Sharding;
using Sampan.Sharding.Administration;

namespace Sampan.Cli.Shards;

/// <summary>Shows the tenants of all shard maps in the console. It connects to no database.</summary>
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

    // A map with a count has numbered shards instead of tenants.
    private static IEnumerable<Row> RowsOf(ShardMap map) => map.Count is not null ? [] : map.Shards.Select(
        tenant => new Row(
            tenant,
            map.Name,
            string.Join(", ", map.Places.GetValueOrDefault(tenant) ?? []),
            map.Marks.Suspended.Contains(tenant) ? "suspended" : "active"));

    private sealed record Row(string Tenant, string Map, string Server, string State);
}
