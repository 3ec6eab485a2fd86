using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Plan;
using Sampan.Receivers;
using Sampan.Sending;

namespace Sampan;

/// <summary>Reads and writes the JSON of alarms: values of keys, and messages.</summary>
[JsonSerializable(typeof(AlarmAcknowledgement))]
[JsonSerializable(typeof(Announcements))]
[JsonSerializable(typeof(TestResult))]
[JsonSerializable(typeof(DingTalkMessage))]
[JsonSerializable(typeof(DingTalkAnswer))]
[JsonSerializable(typeof(WebhookAlert[]))]
[JsonSerializable(typeof(WebhookMessage))]
internal sealed partial class AlarmJson : JsonSerializerContext
{
    /// <summary>Administrators read the values too, so letters are not escaped.</summary>
    public static AlarmJson Readable { get; } = new(new JsonSerializerOptions
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        ReadCommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
        RespectNullableAnnotations = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });
}
