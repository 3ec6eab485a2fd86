using System.Text.Json.Nodes;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>Writes instances in the forms of Consul's answers.</summary>
internal static class ConsulCatalogJson
{
    /// <summary>The only data center.</summary>
    public const string Datacenter = "dc1";

    /// <summary>Writes each element of a list.</summary>
    public static JsonArray List<T>(IEnumerable<T> all, Func<T, JsonNode> write) => [.. all.Select(write)];

    /// <summary>
    /// The computer of an instance. Its name is its address, because Ocelot connects to the name of the node.
    /// </summary>
    public static JsonObject Node(CatalogEntry entry) => new()
    {
        ["ID"] = string.Empty,
        ["Node"] = entry.Service.Address,
        ["Address"] = entry.Service.Address,
        ["Datacenter"] = Datacenter,
        ["TaggedAddresses"] = new JsonObject(),
        ["Meta"] = new JsonObject(),
        ["CreateIndex"] = entry.CreateRevision,
        ["ModifyIndex"] = entry.ModRevision,
    };

    /// <summary>An instance in answers of <c>/v1/agent</c> and <c>/v1/health</c>.</summary>
    public static JsonObject Service(CatalogEntry entry) => new()
    {
        ["ID"] = entry.Service.ClientId,
        ["Service"] = entry.Service.Name,
        ["Tags"] = Tags(entry.Service),
        ["Meta"] = Meta(entry.Service),
        ["Port"] = entry.Service.Port,
        ["Address"] = entry.Service.Address,
        ["TaggedAddresses"] = TaggedAddresses(entry.Service),
        ["Weights"] = Weights(entry.Service),
        ["EnableTagOverride"] = false,
        ["Datacenter"] = Datacenter,
        ["CreateIndex"] = entry.CreateRevision,
        ["ModifyIndex"] = entry.ModRevision,
    };

    /// <summary>An instance in answers of <c>/v1/catalog</c>.</summary>
    public static JsonObject CatalogService(CatalogEntry entry)
    {
        var json = Node(entry);
        json["ServiceID"] = entry.Service.ClientId;
        json["ServiceName"] = entry.Service.Name;
        json["ServiceAddress"] = entry.Service.Address;
        json["ServicePort"] = entry.Service.Port;
        json["ServiceTags"] = Tags(entry.Service);
        json["ServiceMeta"] = Meta(entry.Service);
        json["ServiceTaggedAddresses"] = TaggedAddresses(entry.Service);
        json["ServiceWeights"] = Weights(entry.Service);
        json["ServiceEnableTagOverride"] = false;
        return json;
    }

    /// <summary>An instance with its node and its checks.</summary>
    public static JsonObject Health(CatalogEntry entry) => new()
    {
        ["Node"] = Node(entry),
        ["Service"] = Service(entry),
        ["Checks"] = List(entry.Checks, check => Check(entry, check)),
    };

    /// <summary>A check.</summary>
    public static JsonObject Check(CatalogEntry entry, CatalogCheck check) => new()
    {
        ["Node"] = entry.Service.Address,
        ["CheckID"] = check.Id,
        ["Name"] = check.Name,
        ["Status"] = check.Status,
        ["Notes"] = check.Notes,
        ["Output"] = check.Output,
        ["ServiceID"] = entry.Service.ClientId,
        ["ServiceName"] = entry.Service.Name,
        ["ServiceTags"] = Tags(entry.Service),
        ["Type"] = check.Type,
        ["CreateIndex"] = entry.CreateRevision,
        ["ModifyIndex"] = entry.ModRevision,
    };

    private static JsonArray Tags(ConsulService service) => List(service.Tags, tag => JsonValue.Create(tag));

    private static JsonObject Meta(ConsulService service) =>
        new(service.Meta.Select(value => KeyValuePair.Create(value.Key, (JsonNode?)value.Value)));

    private static JsonObject TaggedAddresses(ConsulService service) => new(
        (service.TaggedAddresses ?? [with(StringComparer.Ordinal)]).Select(tagged => KeyValuePair.Create(
            tagged.Key,
            (JsonNode?)new JsonObject { ["Address"] = tagged.Value.Address, ["Port"] = tagged.Value.Port })));

    private static JsonObject Weights(ConsulService service)
    {
        var weights = service.Weights ?? ServiceWeights.Default;
        return new JsonObject { ["Passing"] = weights.Passing, ["Warning"] = weights.Warning };
    }
}
