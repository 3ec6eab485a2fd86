using System.Text.Json.Serialization;
using Sampan.Registry;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>An instance of a service, as a client of Consul registers it.</summary>
internal sealed record ConsulService
{
    /// <summary>Distinguishes the instances in the cluster.</summary>
    public required string Id { get; init; }

    /// <summary>
    /// The address of the computer with the client, if a server on the same computer has registered the service; null
    /// otherwise. Such a client knows only its own computer, as with an agent of Consul, so others can have the same
    /// ID.
    /// </summary>
    public string? Node { get; init; }

    /// <summary>The service, in the case that the client uses. Consul ignores the case when it searches.</summary>
    public required string Name { get; init; }

    /// <summary>The IP address or the name of the host.</summary>
    public required string Address { get; init; }

    /// <summary>The port; 0 if the service has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public required int Port { get; init; }

    /// <summary>Labels.</summary>
    [JsonRequired]
    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>Further values.</summary>
    [JsonRequired]
    public SortedDictionary<string, string> Meta { get; init; } = new(StringComparer.Ordinal);

    /// <summary>The weights; null if the client has not set them.</summary>
    public ServiceWeights? Weights { get; init; }

    /// <summary>The weight in the state that it has now, for DNS; null if the client has not set it.</summary>
    public int? Weight =>
        Checks.Any(check => check.Status is CheckStatus.Warning) ? Weights?.Warning : Weights?.Passing;

    /// <summary>Further addresses by their names; null if there are none.</summary>
    public SortedDictionary<string, TaggedAddress>? TaggedAddresses { get; init; }

    /// <summary>The checks, which must all pass. Without one, the service works until it is deregistered.</summary>
    [JsonIgnore]
    [JsonRequired]
    public IReadOnlyList<ConsulCheck> Checks { get; init; } = [];

    /// <summary>The only check, as it is stored; null if there are several or none.</summary>
    public ConsulCheck? Check
    {
        get => Checks.Count == 1 ? Checks[0] : null;
        init => Checks = value is null ? Checks : [value];
    }

    /// <summary>Several checks, as they are stored; null if there is one or none.</summary>
    [JsonPropertyName("checks")]
    public IReadOnlyList<ConsulCheck>? SeveralChecks
    {
        get => Checks.Count > 1 ? Checks : null;
        init => Checks = value ?? Checks;
    }

    /// <summary>The lease that ends if no check is reported any more; 0 without a check.</summary>
    public long Lease { get; init; }

    /// <summary>Whether a client of Consul has registered it, and not a .NET program.</summary>
    [JsonIgnore]
    public bool IsOfConsul { get; private init; } = true;

    /// <summary>The ID that the client uses.</summary>
    [JsonIgnore]
    public string ClientId => Node is null ? Id : Id[..^IdOn(Node, string.Empty).Length];

    /// <summary>
    /// The name of the instance in the registry: host and port. Without a port, several can be on one host.
    /// </summary>
    [JsonIgnore]
    public string InstanceName => Port == 0 ? Id : Record.Name;

    /// <summary>The name of the service in the registry.</summary>
    [JsonIgnore]
    public string RegistryName => RegistryNameOf(Name);

    /// <summary>The record of the instance for all other programs.</summary>
    [JsonIgnore]
    public InstanceRecord Record
    {
        get
        {
            // Steeltoe and Spring Cloud mark services with TLS in this way.
            var scheme = Meta.GetValueOrDefault("secure") is "true" ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
            var address = new UriBuilder(scheme, Address, Port).Uri.GetLeftPart(UriPartial.Authority);
            return new InstanceRecord
            {
                Uris = new(StringComparer.Ordinal) { [scheme] = new Uri(address) },
                Zone = Meta.GetValueOrDefault("zone"),
                Version = Meta.GetValueOrDefault("version"),
                State = Checks.Any(check => check.Status is CheckStatus.Critical)
                    ? InstanceState.Unready
                    : InstanceState.Ready,
            };
        }
    }

    /// <summary>
    /// The name in the registry of a service with this name. Consul allows any text; in the registry, a slash ends it.
    /// </summary>
    public static string RegistryNameOf(string name) => name.ToLowerInvariant()
        .Replace("%", "%25", StringComparison.Ordinal).Replace("/", "%2f", StringComparison.Ordinal);

    /// <summary>The ID in the cluster of a service that a client has registered on its own computer.</summary>
    public static string IdOn(string node, string id) => $"{id}@{node}";

    /// <summary>Whether a client on this computer knows the service by its ID.</summary>
    public bool IsOn(string node) => Node is null || string.Equals(Node, node, StringComparison.Ordinal);

    /// <summary>Finds a check by its ID.</summary>
    public ConsulCheck? FindCheck(string id) => Checks.FirstOrDefault(check => check.Has(id));

    /// <summary>Describes an instance that a .NET program has registered.</summary>
    public static ConsulService Of(string service, string instance, InstanceRecord record)
    {
        var uri = record.Address;
        var meta = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["secure"] = uri.Scheme is "https" ? "true" : "false",
        };
        if (record.Zone is { } zone)
        {
            meta["zone"] = zone;
        }

        if (record.Version is { } version)
        {
            meta["version"] = version;
        }

        return new ConsulService
        {
            Id = $"{service}:{instance}",
            Name = service,
            Address = uri.DnsSafeHost,
            Port = uri.Port,
            Meta = meta,
            IsOfConsul = false,
        };
    }
}
