using System.Text.Json.Nodes;
using Sampan.Server.Gateways.Consul.Queries;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>Instances at a revision.</summary>
/// <param name="Entries">The instances, by their IDs.</param>
/// <param name="Revision">The revision.</param>
/// <param name="LastChange">The newest revision that has changed one of them.</param>
/// <param name="Ranges">The keys that were read.</param>
internal sealed record ConsulCatalogView(
    IReadOnlyList<CatalogEntry> Entries, long Revision, long LastChange, IReadOnlyList<EtcdRange> Ranges)
{
    /// <summary>The result of a query that answers with these instances.</summary>
    public QueryResult Answer(Func<IReadOnlyList<CatalogEntry>, JsonNode> write) =>
        new(ConsulResponse.Of(write(Entries)), Revision, LastChange, Ranges);
}
