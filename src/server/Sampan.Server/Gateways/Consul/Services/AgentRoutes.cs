using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Sampan.Registry;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>
/// Answers the requests with which programs register services and report their state. Consul has an agent on each
/// computer, which knows the services there. Here each server is the agent of all clients.
/// </summary>
internal sealed class AgentRoutes(
    ServiceStore store, Catalog catalog, ClientAddresses clients, RegistryEditor editor, TimeProvider time)
{
    private const int BodyBytesMax = 64 * 1024;

    // Consul has accepted GET until version 1.0, and older clients still use it.
    private const string Change = "PUT GET";

    /// <summary>The routes.</summary>
    public IReadOnlyList<ConsulRoute> All =>
    [
        new("GET", "agent/services", ReadServicesAsync) { HasFilter = true },
        new("GET", "agent/checks", ReadChecksAsync),
        new("PUT", "agent/service/register", RegisterAsync),
        new(Change, "agent/service/deregister/", DeregisterAsync),
        new("PUT", "agent/service/maintenance/", DisableAsync),
        new("PUT", "agent/check/register", AddCheckAsync),
        new(Change, "agent/check/deregister/", RemoveCheckAsync),
        new("GET", "agent/service/", ReadServiceAsync),
        Report("agent/check/pass/", CheckStatus.Passing),
        Report("agent/check/warn/", CheckStatus.Warning),
        Report("agent/check/fail/", CheckStatus.Critical),
        new("PUT", "agent/check/update/", UpdateAsync),
    ];

    private ConsulRoute Report(string path, string status) => new(
        Change,
        path,
        (request, cancellation) =>
            ReportAsync(request, status, request.Text("note") ?? string.Empty, cancellation));

    private async Task<ConsulResponse> ReadServicesAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var wanted = ReadFilter(request.Text("filter"));
        return ConsulResponse.Of(new JsonObject(
            (await ReadOwnAsync(request, cancellation).ConfigureAwait(false))
                .Where(entry => wanted is null || string.Equals(entry.Service.Name, wanted, StringComparison.Ordinal))
                .Select(entry => KeyValuePair.Create(
                    entry.Service.ClientId, (JsonNode?)ConsulCatalogJson.Service(entry)))));
    }

    // Returns the name of the service; null without a filter. Consul has a language for filters, of which programs use
    // this part.
    private static string? ReadFilter(string? filter)
    {
        if (filter is null or "")
        {
            return null;
        }

        var name = filter.Split("==", StringSplitOptions.TrimEntries) is ["Service", var value] ? value : string.Empty;
        var isQuoted = name is ['"', .., '"'];
        var text = isQuoted ? name[1..^1] : name;
        return text.Length > 0 && !text.Any(character => character is '"' || (character is ' ' && !isQuoted))
            ? text
            : throw ConsulRequest.Wrong($"filter is '{filter}'; it must be Service == NAME.");
    }

    private async Task<ConsulResponse> ReadServiceAsync(ConsulRequest request, CancellationToken cancellation) =>
        (await ReadOwnAsync(request, cancellation).ConfigureAwait(false)).FirstOrDefault(
            entry => string.Equals(entry.Service.ClientId, request.Argument, StringComparison.Ordinal)) is { } found
            ? ConsulResponse.Of(ConsulCatalogJson.Service(found))
            : throw Unknown("service", request.Argument);

    private async Task<ConsulResponse> ReadChecksAsync(ConsulRequest request, CancellationToken cancellation) =>
        ConsulResponse.Of(new JsonObject(
            (await ReadOwnAsync(request, cancellation).ConfigureAwait(false))
                .SelectMany(entry => entry.Checks, (entry, check) => (entry, check))
                .DistinctBy(found => found.check.Id, StringComparer.Ordinal)
                .Select(found => KeyValuePair.Create(
                    found.check.Id, (JsonNode?)ConsulCatalogJson.Check(found.entry, found.check)))));

    // The services that were registered through this API, without those of other computers.
    private async Task<IEnumerable<CatalogEntry>> ReadOwnAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var node = await clients.FindAsync(request.Client, cancellation).ConfigureAwait(false);
        var view = await catalog.ReadAsync(name: null, hasFailed: true, cancellation).ConfigureAwait(false);
        return view.Entries.Where(entry => entry.Service.IsOfConsul && entry.Service.IsOn(node))
            .OrderBy(entry => entry.Service.Node is null)
            .DistinctBy(entry => entry.Service.ClientId, StringComparer.Ordinal);
    }

    private async Task<ConsulResponse> RegisterAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var fields = await ReadFieldsAsync(request, cancellation).ConfigureAwait(false);
        var node = await clients.FindAsync(request.Client, cancellation).ConfigureAwait(false);
        var service = ServiceRequests.ReadService(fields, node);
        if (service.Checks.Count == 0 && !request.Has("replace-existing-checks")
            && await store.FindAsync(service.Id, node, cancellation).ConfigureAwait(false) is { } before)
        {
            // Another program can have added them.
            service = service with { Checks = before.Service.Checks };
        }

        await store.RegisterAsync(
            IPAddress.IsLoopback(request.Client)
                ? service with { Id = ConsulService.IdOn(node, service.Id), Node = node }
                : service,
            cancellation).ConfigureAwait(false);
        return ConsulResponse.Empty;
    }

    private async Task<ConsulResponse> DeregisterAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var found = await FindAsync(request, cancellation).ConfigureAwait(false);
        await store.DeregisterAsync(found.Service.Id, cancellation).ConfigureAwait(false);
        return ConsulResponse.Empty;
    }

    // The instance gets no requests, as if an administrator had disabled it.
    private async Task<ConsulResponse> DisableAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var found = await FindAsync(request, cancellation).ConfigureAwait(false);
        var (service, instance) = (found.Service.RegistryName, found.Service.InstanceName);
        switch (request.Text("enable"))
        {
            case "true":
                var disabling = new Disabling($"{request.Client}", time.GetUtcNow())
                {
                    Reason = request.Text("reason"),
                };
                await editor.DisableAsync(service, instance, disabling, cancellation).ConfigureAwait(false);
                return ConsulResponse.Empty;
            case "false":
                await editor.RemoveOverrideAsync(service, instance, cancellation).ConfigureAwait(false);
                return ConsulResponse.Empty;
            case var other:
                throw ConsulRequest.Wrong($"enable is '{other}'; it must be true or false.");
        }
    }

    private async Task<ConsulResponse> AddCheckAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var fields = await ReadFieldsAsync(request, cancellation).ConfigureAwait(false);
        var id = fields.Text("ServiceID") ?? throw fields.Missing("ServiceID", "the ID of a registered service");
        var node = await clients.FindAsync(request.Client, cancellation).ConfigureAwait(false);
        if (await store.FindAsync(id, node, cancellation).ConfigureAwait(false) is not { Service: var service })
        {
            throw fields.Wrong("ServiceID", id, "the ID of a registered service");
        }

        var name = fields.Text("Name") ?? throw fields.Missing("Name", "the name of the check");
        var check = CheckRequests.Read(fields, service, name, name);
        await store.RegisterAsync(
            service with { Checks = [.. service.Checks.Where(other => !other.Has(check.Id)), check] }, cancellation)
            .ConfigureAwait(false);
        return ConsulResponse.Empty;
    }

    private async Task<ConsulResponse> RemoveCheckAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var (_, service) = await FindCheckAsync(request, cancellation).ConfigureAwait(false);
        await store.RegisterAsync(
            service with { Checks = [.. service.Checks.Where(check => !check.Has(request.Argument))] }, cancellation)
            .ConfigureAwait(false);
        return ConsulResponse.Empty;
    }

    private async Task<ConsulResponse> UpdateAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var fields = await ReadFieldsAsync(request, cancellation).ConfigureAwait(false);
        var (status, output) = (fields.Text("Status"), fields.Text("Output") ?? string.Empty);
        fields.End("Leave it out.");
        return status is not null && CheckStatus.Has(status)
            ? await ReportAsync(request, status, output, cancellation).ConfigureAwait(false)
            : throw fields.Wrong("Status", status ?? string.Empty, CheckStatus.Rule);
    }

    private async Task<ConsulResponse> ReportAsync(
        ConsulRequest request, string status, string output, CancellationToken cancellation)
    {
        var (id, found) = (request.Argument, await FindCheckAsync(request, cancellation).ConfigureAwait(false));
        if (found.Service.FindCheck(id)?.Probe is { } probe)
        {
            throw ConsulRequest.Wrong($"The check '{id}' has no TTL; the state of {probe.Address} decides.");
        }

        var hasOthers = found.Service.Checks.Count > 1;
        return await store.ReportAsync(
            found,
            id,
            check => check with { Status = status, Output = output, Reports = hasOthers ? check.Reports + 1 : 0 },
            cancellation).ConfigureAwait(false)
            ? ConsulResponse.Empty
            : throw Unknown("check", id);
    }

    private async Task<StoredService> FindAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var node = await clients.FindAsync(request.Client, cancellation).ConfigureAwait(false);
        return await store.FindAsync(request.Argument, node, cancellation).ConfigureAwait(false)
            ?? throw Unknown("service", request.Argument);
    }

    private async Task<StoredService> FindCheckAsync(ConsulRequest request, CancellationToken cancellation)
    {
        var node = await clients.FindAsync(request.Client, cancellation).ConfigureAwait(false);
        return await store.FindCheckAsync(request.Argument, node, cancellation).ConfigureAwait(false)
            ?? throw Unknown("check", request.Argument);
    }

    private static async Task<ConsulFields> ReadFieldsAsync(ConsulRequest request, CancellationToken cancellation) =>
        ConsulFields.Parse(await request.ReadBodyAsync(BodyBytesMax, cancellation).ConfigureAwait(false));

    private static ConsulException Unknown(string kind, string id) =>
        new(StatusCodes.Status404NotFound, $"Unknown {kind} ID '{id}'. It is not registered, or was removed.");
}
