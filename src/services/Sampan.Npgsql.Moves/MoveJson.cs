using System.Text.Json.Serialization;

namespace Sampan.Npgsql.Moves;

/// <summary>Reads and writes the records of moves.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(MoveRecord))]
internal sealed partial class MoveJson : JsonSerializerContext;
