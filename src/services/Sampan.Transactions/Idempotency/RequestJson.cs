using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Infrastructure;
using Sampan.Json;
using Sampan.Transactional;

namespace Sampan.Idempotency;

/// <summary>The JSON of requests with an idempotency key, and of their stored results. Any thread.</summary>
/// <remarks>A stored result is <c>1 FINGERPRINT JSON</c>. Code without a result has no JSON.</remarks>
/// <param name="endpoints">The options of the application's endpoints.</param>
internal sealed class RequestJson(JsonSerializerOptions endpoints)
{
    private const string Format = "1";

    // A member that a later version adds, or another naming policy, must not make a retry look different.
    private readonly JsonSerializerOptions _requests = Lossless("request", new(endpoints)
    {
        IncludeFields = true,
        IgnoreReadOnlyProperties = false,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        PropertyNamingPolicy = null,
    });

    private readonly JsonSerializerOptions _results =
        Lossless("result", StrictJson.From(new(endpoints) { IncludeFields = true }));

    /// <summary>Returns the stored form of a result.</summary>
    public static string Store(RequestKey key, string json) => $"{Format} {key.Fingerprint} {json}";

    /// <summary>Returns the JSON in a stored result. Throws if it belongs to a different request.</summary>
    public static string Load(RequestKey key, string? stored)
    {
        if (stored?.Split(' ', 3) is not [Format, var fingerprint, var json])
        {
            throw new InvalidOperationException(
                "The inbox has the idempotency key, but no result that this version can read.");
        }

        return string.Equals(fingerprint, key.Fingerprint, StringComparison.Ordinal) ? json : throw key.RefuseReuse();
    }

    /// <summary>Returns a text that is the same for all requests with the same values.</summary>
    public string Describe<TRequest>(TRequest request)
    {
        var type = _requests.GetTypeInfo(DerivedValues.ClassOf(request));
        return Sort(JsonSerializer.SerializeToElement(request, type));
    }

    /// <summary>Returns how a result is stored. Throws if a retry could not get it.</summary>
    public JsonTypeInfo<TResult> TypeOf<TResult>()
    {
        var type = typeof(TResult);
        if (type.IsAssignableTo(typeof(IResult)) || type.IsAssignableTo(typeof(IActionResult))
            || type.IsAssignableTo(typeof(IConvertToActionResult)) || type == typeof(object))
        {
            throw new InvalidOperationException(
                $"The result of the code is {type.Name}, which cannot be stored for a retry. Return the data, and "
                + "create the response after RunAsync.");
        }

        var json = _results.GetTypeInfo<TResult>();
        return UnreadValues.Find(json).FirstOrDefault() is { } loss
            ? throw new InvalidOperationException($"In the result that a retry would get, JSON loses {loss}")
            : json;
    }

    /// <summary>
    /// Returns the JSON of a result. It is read again, so that only a result for all retries commits.
    /// </summary>
    public static string Write<TResult>(TResult result, JsonTypeInfo<TResult> type)
    {
        var json = JsonSerializer.Serialize(result, type);
        _ = JsonSerializer.Deserialize(json, type);
        return json;
    }

    private static JsonSerializerOptions Lossless(string subject, JsonSerializerOptions json)
    {
        var watched = DerivedValues.Watch(json, DerivedValues.FindLostProperty, (_, loss) =>
            throw new InvalidOperationException($"The {subject} of an idempotency key would lack {loss}"));
        watched.MakeReadOnly();
        return watched;
    }

    // The order of members and of dictionaries means nothing.
    private static string Sort(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "{" + string.Join(',', value.EnumerateObject()
            .Select(member => $"{Uri.EscapeDataString(member.Name)}:{Sort(member.Value)}")
            .Order(StringComparer.Ordinal)) + "}",
        JsonValueKind.Array => $"[{string.Join(',', value.EnumerateArray().Select(Sort))}]",
        _ => value.GetRawText(),
    };
}
