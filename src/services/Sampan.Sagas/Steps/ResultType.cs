using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Sampan.Base;
using Sampan.Records;

namespace Sampan.Steps;

/// <summary>The type of a step's result.</summary>
/// <param name="Read">Returns the members of an answer that the type has. Throws if the answer is wrong.</param>
/// <param name="FindLoss">Returns what the type loses of a stored result; null if it reads all values.</param>
internal sealed record ResultType(Func<JsonElement, JsonElement> Read, Func<JsonElement, string?> FindLoss)
{
    // Unlike JsonSerializerOptions.Web, these options are also available with Native AOT.
    private static readonly JsonSerializerOptions _defaults = new JsonOptions().SerializerOptions;

    /// <summary>Checks a type.</summary>
    /// <exception cref="InvalidOperationException">The JSON would omit a field.</exception>
    public static ResultType Of<TResult>(string step, IServiceProvider provider)
    {
        var json = SampanSagaExtensions.TypeOf<TResult>(provider);
        SagaInput<TResult>.RequireNoFields($"The result of the step \"{step}\"", json);
        var logger = provider.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.Sagas");
        LossWarnings.ReportUnread(provider, logger, $"the result of the step {step}", json);
        return new ResultType(
            answer => JsonElement.Parse(
                JsonSerializer.SerializeToUtf8Bytes(
                    Checked(answer).Deserialize(json) ?? throw new JsonException("it is null"), json),
                new JsonDocumentOptions { MaxDepth = SagaJson.ResultDepthMax }),
            SagaInput<TResult>.ForResult(step, json).FindLoss);

        // The serializer reads any object as a result with default values, such as an envelope or a SagaAnswer.
        JsonElement Checked(JsonElement answer)
        {
            if (IsEnvelope(answer, json))
            {
                Inbox.Mistakes.Report(
                    provider,
                    DefaultCase.AnswerWithoutResult,
                    $"The answer of {step} lacks the properties of {typeof(TResult).Name}. Return the answer of the "
                    + "inbox itself, without Ok(...) or an envelope.");
            }

            return answer;
        }
    }

    /// <summary>Returns the JSON options of an application's endpoints.</summary>
    public static JsonSerializerOptions? OptionsOf(IServiceProvider? provider) =>
        provider?.GetService<IOptions<JsonOptions>>()?.Value.SerializerOptions;

    /// <summary>Returns how a type is written with these options, or with the defaults of ASP.NET Core.</summary>
    public static JsonTypeInfo<TValue> JsonOf<TValue>(JsonSerializerOptions? options)
    {
        options ??= _defaults;
        options.MakeReadOnly();
        return (JsonTypeInfo<TValue>)options.GetTypeInfo(typeof(TValue));
    }

    private static bool IsEnvelope(JsonElement answer, JsonTypeInfo type)
    {
        var wanted = type.Properties.Select(one => one.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var members = MembersOf(answer);
        var known = members.Count(member => wanted.Contains(member.Name));
        var isOfInbox = members is [{ Name: "status" or "Status" }, { Name: "reason" or "Reason" }];
        return known < Math.Min(wanted.Count, members.Length)
            && type.PolymorphismOptions is null && !type.Properties.Any(one => one.IsExtensionData)
            && (known == 0 || isOfInbox || members.Any(outer => !wanted.Contains(outer.Name)
                && MembersOf(outer.Value).Count(inner => wanted.Contains(inner.Name)) > known));

        static JsonProperty[] MembersOf(JsonElement value) =>
            value.ValueKind == JsonValueKind.Object ? [.. value.EnumerateObject()] : [];
    }
}
