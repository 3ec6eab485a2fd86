using System.Text.Json.Nodes;
using Sampan.Server.Gateways.Consul.Services;

namespace Sampan.Server.Gateways.Consul;

/// <summary>
/// Answers the questions about Consul's own servers. For clients, the server that they have connected to is the only
/// one. They show its address, and do not connect to it.
/// </summary>
internal sealed class ServerRoutes(EtcdConnection connection, ClientAddresses clients)
{
    private const int Alive = 1;

    /// <summary>The routes.</summary>
    public IReadOnlyList<ConsulRoute> All =>
    [
        new("GET", "status/leader", ReadLeaderAsync),
        Constant("status/peers", request => new JsonArray(request.Server)),
        Constant("catalog/datacenters", _ => new JsonArray(ConsulCatalogJson.Datacenter)),
        OfNode("agent/members", (request, node) => new JsonArray(Member(request, node))),
        OfNode("agent/self", (request, node) => new JsonObject
        {
            ["Config"] = new JsonObject
            {
                ["Datacenter"] = ConsulCatalogJson.Datacenter, ["NodeName"] = node, ["Server"] = true,
            },
            ["Member"] = Member(request, node),
        }),
    ];

    private static ConsulRoute Constant(string path, Func<ConsulRequest, JsonNode> answer) =>
        new("GET", path, (request, _) => Task.FromResult(ConsulResponse.Of(answer(request))));

    // In Consul, the agent runs on the computer of the client, so it has the name of the client's node.
    private ConsulRoute OfNode(string path, Func<ConsulRequest, string, JsonNode> answer) => new(
        "GET",
        path,
        async (request, cancellation) => ConsulResponse.Of(
            answer(request, await clients.FindNodeAsync(request.Client, cancellation).ConfigureAwait(false))));

    private static JsonObject Member(ConsulRequest request, string node) => new()
    {
        ["Name"] = node,
        ["Addr"] = $"{request.Endpoint.Address}",
        ["Port"] = request.Endpoint.Port,
        ["Tags"] = new JsonObject { ["role"] = "consul", ["dc"] = ConsulCatalogJson.Datacenter },
        ["Status"] = Alive,
    };

    // The read succeeds only with a leader.
    private async Task<ConsulResponse> ReadLeaderAsync(ConsulRequest request, CancellationToken cancellation)
    {
        await connection.ReadAsync(EtcdRange.Key(connection.Root), cancellation).ConfigureAwait(false);
        return ConsulResponse.Of(JsonValue.Create(request.Server));
    }
}
