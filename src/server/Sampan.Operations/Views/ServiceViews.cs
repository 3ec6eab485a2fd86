using System.Text.Json.Nodes;
using Sampan.Registry;

namespace Sampan.Operations.Views;

/// <summary>Shows the instances of services, and steers their requests.</summary>
internal static class ServiceViews
{
    /// <summary>The views.</summary>
    public static View[] All =>
    [
        new("services/list", ListAsync),
        new("services/weights", ListWeightsAsync),
        View.Change("services/disable", DisableAsync, "service", "instance"),
        View.Change("services/enable", EnableAsync, "service", "instance"),
        View.Change("services/weight", SetWeightAsync, "service", "instance", "version", "weight"),
    ];

    private static async Task<JsonObject> ListAsync(ViewRequest request)
    {
        // The revisions are read first, so they are never newer than what the user sees.
        var service = request.Find("service");
        var overrides = await Overrides.ReadAsync(request, service);
        var instances = await new RegistryEditor(request.Connection).ReadAsync(service, request.Cancellation);
        var shares = instances.GroupBy(one => one.Service, StringComparer.Ordinal)
            .ToDictionary(same => same.Key, same => new InstanceShares(same), StringComparer.Ordinal);
        return request.PageOf(
            instances,
            one => $"{one.Service} {one.Name} {one.Record?.Zone} {one.Record?.Version} {one.State}",
            one => new JsonObject
            {
                ["service"] = one.Service,
                ["name"] = one.Name,
                ["state"] = one.State,
                ["isDisabled"] = one.IsDisabled,
                ["getsRequests"] = one is { IsServing: true, Weight: > 0 },
                ["isOnly"] = shares[one.Service].IsOnly(one),
                ["zone"] = PlainText.Name(one.Record?.Zone),
                ["weight"] = one.Weight,
                ["share"] = shares[one.Service].Describe(other => other == one),
                ["whenEnabled"] = DescribeEnabled(one),
                ["mayChange"] = MayChange(request, one.Service),
                ["revision"] = overrides.RevisionOf(one.Service, one.Name),
                ["ofInstance"] = overrides.Describe(one.Service, "instance", one.Name),
                ["ofVersion"] = one.Record?.Version is { Length: > 0 } version
                    ? overrides.Describe(one.Service, "version", version)
                    : null,
            });
    }

    // A weight outlasts its instances, and would otherwise surprise a later deployment.
    private static async Task<JsonObject> ListWeightsAsync(ViewRequest request)
    {
        var overrides = await Overrides.ReadAsync(request, request.Find("service"));
        return request.PageOf(
            overrides.ByService.OrderBy(one => one.Key, StringComparer.Ordinal).SelectMany(
                one => one.Value.Weights, (one, weight) => (Service: one.Key, Subject: weight.Subject.Split(' ', 2))),
            one => $"{one.Service} {one.Subject[^1]}",
            one =>
            {
                var row = overrides.Describe(one.Service, one.Subject[0], one.Subject[^1]);
                row["mayChange"] = MayChange(request, one.Service);
                return row;
            });
    }

    private static async Task<string> DisableAsync(ViewRequest request)
    {
        var instance = await FindAsync(request);
        var disabling = new Disabling(request.Cluster.Author, request.Cluster.Time.GetUtcNow());
        var isNew = await new RegistryEditor(request.Connection)
            .DisableAsync(instance.Service, instance.Name, disabling, request.Cancellation);
        return isNew ? $"{instance.Name} gets no new requests." : $"{instance.Name} is already disabled.";
    }

    private static async Task<string> EnableAsync(ViewRequest request)
    {
        var instance = await FindAsync(request);
        var registry = new RegistryEditor(request.Connection) { SeenRevision = request.RequireNumber("revision") };
        try
        {
            return await registry.RemoveOverrideAsync(instance.Service, instance.Name, request.Cancellation)
                ? $"{instance.Name} is enabled. {DescribeEnabled(instance)}"
                : $"{instance.Name} is not disabled.";
        }
        catch (OverrideChangedException changed)
        {
            throw ViewException.Conflict($"{changed.Message} {instance.Name} was enabled and disabled again.", changed);
        }
    }

    private static async Task<string> SetWeightAsync(ViewRequest request)
    {
        var service = request.Require("service");
        var version = request.Find("version");
        var change = new WeightChange(service, version is null ? request.Require("instance") : null, version)
        {
            SeenRevision = request.RequireNumber("revision"),
        };
        try
        {
            return await change.ApplyAsync(
                request.Cluster,
                (int?)request.FindNumber("weight", max: Weighting.Max),
                _ => ViewException.Conflict($"{change} is no longer registered."),
                request.Cancellation);
        }
        catch (OverrideChangedException changed)
        {
            var now = (await Overrides.ReadAsync(request, service))
                .FindWeight(service, version is null ? "instance" : "version", version ?? request.Require("instance"));
            throw ViewException.Conflict(
                $"{changed.Message} The weight of {change} is {(now is null ? "removed" : $"{now} now")}.", changed);
        }
    }

    private static async Task<InstanceStatus> FindAsync(ViewRequest request)
    {
        var service = request.Require("service");
        var name = request.Require("instance");
        var known = await new RegistryEditor(request.Connection).ReadAsync(service, request.Cancellation);
        return known.FirstOrDefault(one => string.Equals(one.Name, name, StringComparison.Ordinal))
            ?? throw ViewException.Conflict($"{PlainText.Name(service)} has no instance {PlainText.Name(name)}.");
    }

    private static bool MayChange(ViewRequest request, string service) =>
        request.MayWrite(new RegistryKeys(request.Connection.Root).DisabledOf(service));

    private static string DescribeEnabled(InstanceStatus instance)
    {
        var enabled = instance with { IsDisabled = false };
        if (!enabled.IsServing)
        {
            return $"It gets no requests while it is {enabled.State}.";
        }

        return enabled.Weight > 0 ? "It gets requests again." : "It gets no requests while its weight is 0.";
    }

    /// <summary>What administrators have set, with the revisions of one read.</summary>
    private sealed class Overrides(RegistryKeys keys, EtcdKeys found)
    {
        public Dictionary<string, InstanceOverrides> ByService =>
            field ??= InstanceOverrides.ReadAll(found.All.Values, keys);

        public static async Task<Overrides> ReadAsync(ViewRequest request, string? service)
        {
            var keys = new RegistryKeys(request.Connection.Root);
            var range = EtcdRange.Prefix(service is null ? keys.Disabled : keys.DisabledOf(service));
            return new(keys, await request.Connection.ReadAsync(range, request.Cancellation));
        }

        public string RevisionOf(string service, string name) =>
            $"{found.Find(keys.DisabledOf(service) + name)?.ModRevision ?? 0}";

        public int? FindWeight(string service, string kind, string name) => ByService.GetValueOrDefault(service)
            ?.Weights.Where(one => string.Equals(one.Subject, $"{kind} {name}", StringComparison.Ordinal))
            .Select(one => (int?)one.Weight).FirstOrDefault();

        public JsonObject Describe(string service, string kind, string name) => new()
        {
            ["service"] = service,
            ["kind"] = kind,
            ["name"] = name,
            ["weight"] = FindWeight(service, kind, name),
            ["revision"] = RevisionOf(
                service, kind is "version" ? InstanceOverrides.OfVersion(name) : InstanceOverrides.OfInstance(name)),
        };
    }
}
