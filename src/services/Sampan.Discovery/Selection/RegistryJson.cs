using System.Text.Json.Serialization;

namespace Sampan.Selection;

/// <summary>Reads and writes the saved registry.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(RegistryCopy))]
internal sealed partial class RegistryJson : JsonSerializerContext;
