using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Server.Gateways.Consul.KeyValues;
using Sampan.Server.Gateways.Consul.Services;
using Sampan.Server.Gateways.Consul.Sessions;

namespace Sampan.Server.Gateways.Consul;

/// <summary>Reads and writes what Consul's clients store in the cluster.</summary>
[JsonSerializable(typeof(ConsulInstance))]
[JsonSerializable(typeof(ConsulService))]
[JsonSerializable(typeof(ConsulSession))]
[JsonSerializable(typeof(ConsulValue))]
internal sealed partial class ConsulJson : JsonSerializerContext
{
    /// <summary>The format. Administrators also read the records with <c>etcdctl</c>.</summary>
    public static ConsulJson Readable { get; } = new(new JsonSerializerOptions
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });
}
