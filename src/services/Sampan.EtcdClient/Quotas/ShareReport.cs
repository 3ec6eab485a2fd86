using System.Text.Json;

namespace Sampan.Quotas;

/// <summary>What an instance says about itself. The key is deleted with its session.</summary>
internal sealed record ShareReport
{
    /// <summary>The quota by the configuration of this instance.</summary>
    public int PerSecond { get; init; }

    /// <summary>How many permits were requested from it in a second.</summary>
    public int Demand { get; init; }

    /// <summary>
    /// The newest version of its entry for which it has confirmed that it uses no share of an older one.
    /// </summary>
    public long Confirmed { get; init; }

    /// <summary>
    /// The share that it already used when it joined. It is not 0 if it continued without a session.
    /// </summary>
    public int InitialShare { get; init; }

    /// <summary>Reads the value of a key. Returns null if it is not a report.</summary>
    public static ShareReport? Read(EtcdKeyValue key) => RecordReader.Read(
        key,
        QuotaJson.Default.ShareReport,
        report => report is { PerSecond: > 0, Demand: >= 0, InitialShare: >= 0 } ? null : "a number is out of range");

    /// <summary>The value of the key.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, QuotaJson.Default.ShareReport);
}
