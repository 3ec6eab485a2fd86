using System.Text.Json.Serialization;

namespace Sampan.Limits.Shares;

/// <summary>Reads and writes the values of keys. Unknown fields are ignored, so later versions can add some.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ShareTable))]
internal sealed partial class ShareJson : JsonSerializerContext;
