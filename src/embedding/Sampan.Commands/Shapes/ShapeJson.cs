using System.Text.Json.Serialization;

namespace Sampan.Shapes;

/// <summary>The JSON of a <see cref="CommandShape"/>.</summary>
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(List<TypeShape>))]
internal sealed partial class ShapeJson : JsonSerializerContext;
