using Sampan.Quotas;

namespace Sampan.Earlier;

/// <summary>The key of one permit, as versions up to 0.4 store it. Its lease ends it.</summary>
/// <param name="Ends">The end of a permit that a <see cref="PermitRecord"/> counts too; otherwise null.</param>
internal sealed record SlotRecord(long? Ends)
{
    /// <summary>Whether a key is the only record of its permit. Before version 0.4, any value is a permit.</summary>
    public static bool IsOnlyRecord(EtcdKeyValue key) =>
        RecordReader.Parse(key.Value.Span, QuotaJson.Default.SlotRecord).Record?.Ends is null;
}
