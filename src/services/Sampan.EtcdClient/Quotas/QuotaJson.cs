using System.Text.Json.Serialization;
using Sampan.Earlier;

namespace Sampan.Quotas;

/// <summary>Reads and writes the records of quotas. Unknown fields are ignored.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(PermitRecord))]
[JsonSerializable(typeof(RuleRecord))]
[JsonSerializable(typeof(ShareReport))]
[JsonSerializable(typeof(SlotRecord))]
internal sealed partial class QuotaJson : JsonSerializerContext;
