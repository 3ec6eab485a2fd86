using System.Text.Json.Serialization;

namespace Sampan.Earlier;

/// <summary>Reads and writes the summary of earlier jobs. Unknown fields are ignored.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(EarlierJobs))]
[JsonSerializable(typeof(EarlierJobs.Entry))]
internal sealed partial class EarlierJobsJson : JsonSerializerContext;
