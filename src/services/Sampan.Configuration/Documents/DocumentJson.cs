using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Sampan.Following;
using Sampan.Secrets;

namespace Sampan.Documents;

/// <summary>Reads and writes the JSON values in the cluster and in the last-good file.</summary>
[JsonSerializable(typeof(DocumentState))]
[JsonSerializable(typeof(ReleasesInUse))]
[JsonSerializable(typeof(LastGoodValues))]
[JsonSerializable(typeof(ReaderRecord))]
[JsonSerializable(typeof(ReleaseTitle))]
[JsonSerializable(typeof(StoredRelease))]
internal sealed partial class DocumentJson : JsonSerializerContext
{
    /// <summary>
    /// The format of all values. Administrators also read them with <c>etcdctl</c>, so letters are not escaped.
    /// </summary>
    public static DocumentJson Readable { get; } = new(new JsonSerializerOptions
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        ReadCommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });
}
