using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;
using Sampan.Plan;

namespace Sampan.Receivers;

/// <summary>One alarm, as Alertmanager sends it to a webhook. Its API accepts the same members.</summary>
internal sealed record WebhookAlert
{
    private const int FingerprintBytes = 8;

    /// <summary><c>firing</c> or <c>resolved</c>.</summary>
    public required string Status { get; init; }

    /// <summary>What identifies the alert.</summary>
    public required IReadOnlyDictionary<string, string> Labels { get; init; }

    /// <summary>What people read.</summary>
    public required IReadOnlyDictionary<string, string> Annotations { get; init; }

    /// <summary>When it began, in UTC: some adapters only read times with a Z.</summary>
    public required DateTime StartsAt { get; init; }

    /// <summary>When it ended; the year 1 if it exists.</summary>
    public required DateTime EndsAt { get; init; }

    /// <summary>The address in the console; empty if there is none.</summary>
    [JsonPropertyName("generatorURL")]
    public string GeneratorUrl { get; init; } = string.Empty;

    /// <summary>A hash of the labels.</summary>
    public required string Fingerprint { get; init; }

    /// <summary>Returns the key that Alertmanager gives a group with the labels of an alarm.</summary>
    public static string KeyOf(Alarm alarm, AlarmOrigin origin) =>
        $"{{}}:{{alertname=\"{alarm.Name}\", cluster=\"{origin.Cluster}\"}}";

    /// <summary>Describes a report.</summary>
    public static WebhookAlert Of(AlarmReport report, AlarmOrigin origin, DateTimeOffset now)
    {
        var (kind, alarm, since) = report;
        var isOver = kind == ReportKind.Over;
        return new WebhookAlert
        {
            Status = isOver ? "resolved" : "firing",
            Labels = new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["alertname"] = alarm.Name,
                ["cluster"] = origin.Cluster,
            },
            Annotations = new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["summary"] = AlarmText.Line(report),
                ["description"] = origin.LineAfter([report]),
                ["count"] = alarm.Count.ToString(CultureInfo.InvariantCulture),
            },
            StartsAt = since.UtcDateTime,
            EndsAt = (isOver ? now : default).UtcDateTime,
            GeneratorUrl = origin.LinkTo([report]),
            Fingerprint = Convert.ToHexStringLower(
                SHA256.HashData(Encoding.UTF8.GetBytes(KeyOf(alarm, origin))).AsSpan(0, FingerprintBytes)),
        };
    }
}
