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
        View.Change("services/disable", DisableAsync, "service", "instance"),
        View.Change("services/enable", EnableAsync, "service", "instance"),
        View.Change("services/weight", SetWeightAsync, "service", "instance", "version", "weight"),
    ];

    private static async Task<JsonObject> ListAsync(ViewRequest request)
    {
        var registry = new RegistryEditor(request.Connection);
        var service = request.Find("service");
        var instances = await registry.ReadAsync(service, request.Cancellation);
        var overrides = await registry.ReadOverridesAsync(service, request.Cancellation);
        var totals = instances.Where(one => one.IsServing).ToLookup(one => one.Service, StringComparer.Ordinal)
            .ToDictionary(same => same.Key, same => same.Sum(one => (double)one.Weight), StringComparer.Ordinal);
        var shown = request.PageOf(
            instances,
            one => $"{one.Service} {one.Name} {one.Record?.Zone} {one.Record?.Version} {one.State}",
            one => Describe(one, totals.GetValueOrDefault(one.Service)));

        // A weight outlasts its instances, and would otherwise surprise a later deployment.
        var weights = overrides.OrderBy(one => one.Key, StringComparer.Ordinal)
            .SelectMany(one => one.Value.Weights, (one, weight) => Describe(one.Key, weight.Subject, weight.Weight));
        shown["weights"] = ViewFields.ListOf(weights.Take(ViewFields.RowsMax));
        return shown;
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
        var wasDisabled = await new RegistryEditor(request.Connection)
            .RemoveOverrideAsync(instance.Service, instance.Name, request.Cancellation);
        return wasDisabled ? $"{instance.Name} gets requests again." : $"{instance.Name} is not disabled.";
    }

    private static Task<string> SetWeightAsync(ViewRequest request)
    {
        var version = request.Find("version");
        var change = new WeightChange(
            request.Require("service"), version is null ? request.Require("instance") : null, version);
        return change.ApplyAsync(
            request.Cluster,
            (int?)request.FindNumber("weight", max: Weighting.Max),
            _ => new ViewException($"{change} is no longer registered."),
            request.Cancellation);
    }

    private static async Task<InstanceStatus> FindAsync(ViewRequest request)
    {
        var (service, name) = (request.Require("service"), request.Require("instance"));
        var known = await new RegistryEditor(request.Connection).ReadAsync(service, request.Cancellation);
        return known.FirstOrDefault(one => string.Equals(one.Name, name, StringComparison.Ordinal))
            ?? throw new ViewException($"{PlainText.Name(service)} has no instance {PlainText.Name(name)}.");
    }

    private static JsonObject Describe(InstanceStatus instance, double totalWeight) => new()
    {
        ["service"] = instance.Service,
        ["name"] = instance.Name,
        ["state"] = instance.State,
        ["isDisabled"] = instance.IsDisabled,
        ["zone"] = PlainText.Name(instance.Record?.Zone),
        ["version"] = PlainText.Name(instance.Record?.Version),
        ["weight"] = instance.Weight,
        ["share"] = instance.IsServing && totalWeight > 0 ? instance.Weight / totalWeight : 0,
    };

    private static JsonObject Describe(string service, string subject, int weight)
    {
        var parts = subject.Split(' ', 2);
        return new() { ["service"] = service, ["kind"] = parts[0], ["name"] = parts[^1], ["weight"] = weight };
    }
}
