using System.Text.Json.Serialization;

namespace Sampan.JobHistories;

/// <summary>Reads and writes the pages of the history.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(HistoryPage))]
internal sealed partial class HistoryJson : JsonSerializerContext;
