using System.Text.Json;

namespace Sampan.Quotas;

/// <summary>The last valid rule of an application.</summary>
/// <param name="Text">The rule for people, such as <c>100 in 00:01:00</c>.</param>
/// <param name="Settings">Its settings, as in the configuration.</param>
internal sealed record RuleRecord(string Text, Dictionary<string, string> Settings)
{
    /// <summary>Reads a key; null if it is missing or invalid.</summary>
    public static RuleRecord? Read(EtcdKeyValue? key) => RecordReader.Read(key, QuotaJson.Default.RuleRecord);

    /// <summary>Returns the value of the key.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, QuotaJson.Default.RuleRecord);
}
