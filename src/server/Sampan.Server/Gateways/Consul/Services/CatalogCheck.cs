using Sampan.Server.Gateways.Consul.Probes;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>A check, as it is now.</summary>
/// <param name="Id">The ID.</param>
/// <param name="Name">A text for people.</param>
/// <param name="Status">The state.</param>
/// <param name="Output">Why it has this state.</param>
/// <param name="Notes">A text for people.</param>
internal sealed record CatalogCheck(string Id, string Name, string Status, string Output, string Notes = "")
{
    /// <summary>How the state is found out.</summary>
    public string Type { get; init; } = "ttl";

    /// <summary>A check that a client has registered, in another state if its last one is out of date.</summary>
    public static CatalogCheck Of(ConsulCheck check, string status, string output) =>
        new(check.Id, check.Name, status, output, check.Notes)
        {
            Type = check.Probe?.Type ?? "ttl",
        };
}
