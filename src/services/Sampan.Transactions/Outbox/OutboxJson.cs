using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Outbox;

/// <summary>The JSON of the outbox's rows.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(OutboxEntry))]
internal sealed partial class OutboxJson : JsonSerializerContext;
