using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Sampan.Records;
using Sampan.Transactional;

namespace Sampan.Steps;

/// <summary>The type of a step's result.</summary>
/// <param name="Read">Returns the members of an answer that the type has. Throws if the answer is wrong.</param>
/// <param name="FindLoss">Returns what the type loses of a stored result; null if it reads all values.</param>
internal sealed record StepResultType(Func<JsonElement, JsonElement> Read, Func<JsonElement, string?> FindLoss)
{
    // Unlike JsonSerializerOptions.Web, these options are also available with Native AOT.
    private static readonly JsonSerializerOptions _defaults = new JsonOptions().SerializerOptions;

    /// <summary>Checks a type.</summary>
    /// <exception cref="InvalidOperationException">The JSON would omit a field.</exception>
    public static StepResultType Of<TResult>(string step, IServiceProvider provider)
    {
        var json = SampanSagaExtensions.TypeOf<TResult>(provider);
        SagaInput<TResult>.RequireNoFields($"The result of the step \"{step}\"", json);
        LossWarnings.RequireReadable($"the result of the step {step}", json);

        // Otherwise, any object would be read as a result with default values, such as an envelope.
        var strict = JsonOf<TResult>(StrictJson.From(json.Options));
        return new StepResultType(
            answer => JsonElement.Parse(
                JsonSerializer.SerializeToUtf8Bytes(
                    answer.Deserialize(strict) ?? throw new JsonException("it is null"), json),
                new JsonDocumentOptions { MaxDepth = SagaJson.ResultDepthMax }),
            SagaInput<TResult>.ForResult(step, json).FindLoss);
    }

    /// <summary>Returns the JSON options of an application's endpoints.</summary>
    public static JsonSerializerOptions? OptionsOf(IServiceProvider? provider) =>
        provider?.GetService<IOptions<JsonOptions>>()?.Value.SerializerOptions;

    /// <summary>Returns how a type is written with these options, or with the defaults of ASP.NET Core.</summary>
    public static JsonTypeInfo<TValue> JsonOf<TValue>(JsonSerializerOptions? options)
    {
        options ??= _defaults;
        options.MakeReadOnly();
        return options.GetTypeInfo<TValue>();
    }
}
