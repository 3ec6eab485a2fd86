using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Registry;

/// <summary>Reads and writes the records.</summary>
[JsonSerializable(typeof(Disabling))]
[JsonSerializable(typeof(InstanceRecord))]
[JsonSerializable(typeof(Weighting))]
internal sealed partial class InstanceJson : JsonSerializerContext
{
    /// <summary>The format. Administrators also read the records with <c>etcdctl</c>.</summary>
    public static InstanceJson Readable { get; } = new(new JsonSerializerOptions
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new JsonStringEnumConverter<InstanceState>(JsonNamingPolicy.CamelCase) },
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });
}
