using System.Text.Json.Serialization;
using Sampan.Server.Gateways.Consul.Probes;

namespace Sampan.Server.Gateways.Consul.Services;

/// <summary>
/// A check. The service reports its state itself, at least once in its time to live, or a server does it.
/// </summary>
internal sealed record ConsulCheck
{
    // As in Consul. Many examples have 5 seconds, which would remove a program during a short pause.
    private static readonly TimeSpan _deregisterAfterMin = TimeSpan.FromMinutes(1);

    /// <summary>The name by which the service reports the state.</summary>
    public required string Id { get; init; }

    /// <summary>A text for people.</summary>
    public required string Name { get; init; }

    /// <summary>A text for people.</summary>
    public string Notes { get; init => field = value ?? string.Empty; } = string.Empty;

    /// <summary>After this time without a report, the service counts as failed.</summary>
    public required TimeSpan Ttl { get; init; }

    /// <summary>How a server finds out the state; null if the service reports it.</summary>
    public Probe? Probe { get; init; }

    /// <summary>
    /// After this time in the state <see cref="CheckStatus.Critical"/>, the service is deregistered; null: never.
    /// </summary>
    public TimeSpan? DeregisterAfter
    {
        get;
        init => field = value < _deregisterAfterMin ? _deregisterAfterMin : value;
    }

    /// <summary>The last state that the service has reported.</summary>
    [JsonRequired]
    public string Status { get; init; } = CheckStatus.Critical;

    /// <summary>The text of the last report.</summary>
    public string Output { get; init => field = value ?? string.Empty; } = string.Empty;

    /// <summary>
    /// How often the service has reported the state, if it has several checks. By this number, the server that checks
    /// the services notices each report.
    /// </summary>
    public long Reports { get; init; }

    /// <summary>Whether it has this ID.</summary>
    public bool Has(string id) => string.Equals(Id, id, StringComparison.Ordinal);
}
