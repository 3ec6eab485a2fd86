using System.Text.Json.Nodes;
using Sampan.Server.Gateways.Consul.Queries;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>Answers the queries for services and their health.</summary>
internal sealed class CatalogRoutes(Catalog catalog, BlockingQueries queries)
{
    private const string AnyState = "any";

    /// <summary>The routes.</summary>
    public IReadOnlyList<ConsulRoute> All =>
    [
        Query("catalog/nodes", ReadNodesAsync),
        Query("catalog/services", ReadServicesAsync),
        Query("catalog/service/", ReadServiceAsync),
        Query("health/service/", ReadHealthAsync),
        Query("health/checks/", ReadChecksAsync),
        Query("health/state/", ReadStateAsync),
    ];

    private ConsulRoute Query(string path, Func<ConsulRequest, CancellationToken, Task<QueryResult>> read) => new(
        "GET",
        path,
        (request, cancellation) => queries.RunAsync(request, stop => read(request, stop), cancellation));

    private async Task<QueryResult> ReadNodesAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var view = await catalog.ReadAsync(name: null, hasFailed: true, cancellation).ConfigureAwait(false);
        return view.Answer(entries => ConsulCatalogJson.List(
            entries.DistinctBy(entry => entry.Service.Address, StringComparer.Ordinal), ConsulCatalogJson.Node));
    }

    private async Task<QueryResult> ReadServicesAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var view = await catalog.ReadAsync(name: null, hasFailed: true, cancellation).ConfigureAwait(false);
        return view.Answer(entries => new JsonObject(
            entries.GroupBy(entry => entry.Service.RegistryName, StringComparer.Ordinal)
                .OrderBy(service => service.Key, StringComparer.Ordinal)
                .Select(service => KeyValuePair.Create(
                    service.First().Service.Name, (JsonNode?)ListTags(service)))));
    }

    private async Task<QueryResult> ReadServiceAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var view = await catalog.ReadAsync(request.Argument, hasFailed: true, cancellation).ConfigureAwait(false);
        return view.Answer(entries => ConsulCatalogJson.List(
            entries.Where(entry => HasTags(request, entry)), ConsulCatalogJson.CatalogService));
    }

    private async Task<QueryResult> ReadHealthAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var isPassing = request.Has("passing");
        var view = await catalog.ReadAsync(request.Argument, hasFailed: !isPassing, cancellation).ConfigureAwait(false);
        return view.Answer(entries => ConsulCatalogJson.List(
            entries.Where(entry => HasTags(request, entry) && (entry.IsPassing || !isPassing)),
            ConsulCatalogJson.Health));
    }

    private async Task<QueryResult> ReadChecksAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var view = await catalog.ReadAsync(request.Argument, hasFailed: true, cancellation).ConfigureAwait(false);
        return view.Answer(entries => ListChecks(entries, AnyState));
    }

    private async Task<QueryResult> ReadStateAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var state = request.Argument;
        if (state is not AnyState && !CheckStatus.Has(state))
        {
            throw ConsulRequest.Wrong($"The state is '{state}'; it must be {AnyState}, {CheckStatus.Rule}.");
        }

        var view = await catalog.ReadAsync(name: null, hasFailed: true, cancellation).ConfigureAwait(false);
        return view.Answer(entries => ListChecks(entries, state));
    }

    private static JsonArray ListChecks(IReadOnlyList<CatalogEntry> entries, string state) => ConsulCatalogJson.List(
        from entry in entries
        from check in entry.Checks
        where state is AnyState || string.Equals(check.Status, state, StringComparison.Ordinal)
        select (entry, check),
        found => ConsulCatalogJson.Check(found.entry, found.check));

    private static JsonArray ListTags(IEnumerable<CatalogEntry> entries) => ConsulCatalogJson.List(
        entries.SelectMany(entry => entry.Service.Tags).Distinct(StringComparer.Ordinal),
        tag => JsonValue.Create(tag));

    private static bool HasTags(ConsulRequest request, CatalogEntry entry) =>
        request.Texts("tag").All(tag => entry.Service.Tags.Contains(tag, StringComparer.OrdinalIgnoreCase));
}
