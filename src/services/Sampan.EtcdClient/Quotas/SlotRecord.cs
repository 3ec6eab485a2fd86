using System.Text.Json;

namespace Sampan.Quotas;

/// <summary>The key of one permit, as version 0.3 needs it.</summary>
/// <param name="Ends">
/// The end of a permit that a <see cref="PermitRecord"/> counts too; null if version 0.3 has given it.
/// </param>
internal sealed record SlotRecord(long? Ends)
{
    /// <summary>Reads a key. Version 0.3 reads no value, so any value is a permit.</summary>
    public static SlotRecord Read(EtcdKeyValue key) =>
        RecordReader.Parse(key.Value.Span, QuotaJson.Default.SlotRecord).Record ?? new(Ends: null);

    /// <summary>Returns the value of the key.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, QuotaJson.Default.SlotRecord);
}
