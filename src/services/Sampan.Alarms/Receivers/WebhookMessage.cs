using System.Text.Json.Serialization;

namespace Sampan.Receivers;

/// <summary>A message in the JSON of Prometheus's Alertmanager, version 4.</summary>
internal sealed record WebhookMessage
{
    /// <summary>The version of this format.</summary>
    public string Version { get; init; } = "4";

    /// <summary>What the alerts have in common, as a key.</summary>
    public required string GroupKey { get; init; }

    /// <summary>How many alerts were left out.</summary>
    public int TruncatedAlerts { get; init; }

    /// <summary><c>firing</c>, or <c>resolved</c> if all alerts are over.</summary>
    public required string Status { get; init; }

    /// <summary>The name of the receiver.</summary>
    public required string Receiver { get; init; }

    /// <summary>The labels by which the alerts are grouped.</summary>
    public required IReadOnlyDictionary<string, string> GroupLabels { get; init; }

    /// <summary>The labels that all alerts have.</summary>
    public required IReadOnlyDictionary<string, string> CommonLabels { get; init; }

    /// <summary>The annotations that all alerts have.</summary>
    public required IReadOnlyDictionary<string, string> CommonAnnotations { get; init; }

    /// <summary>Where people find the alarms; empty if the cluster has no console.</summary>
    [JsonPropertyName("externalURL")]
    public string ExternalUrl { get; init; } = string.Empty;

    /// <summary>The alerts.</summary>
    public required IReadOnlyList<WebhookAlert> Alerts { get; init; }
}
