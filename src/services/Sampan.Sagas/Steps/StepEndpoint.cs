using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Sampan.Transactional;

namespace Sampan.Steps;

/// <summary>Answers the HTTP calls of a transactional step, its undo and its confirmation. Any thread.</summary>
internal sealed class StepEndpoint<
    T, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TStep>
    where TStep : ISagaStep<T>
{
    private readonly TransactionalStep<T, TStep> _step;
    private readonly JsonTypeInfo<T> _json;

    /// <summary>Checks the class and its input.</summary>
    public StepEndpoint(IServiceProvider services)
    {
        _step = new TransactionalStep<T, TStep>(services);
        _json = StepResultType.JsonOf<T>(
            StrictJson.From(services.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions));
        var subject = $"input of the step {typeof(TStep).Name}";
        SagaInput<T>.RequireNoFields($"The {subject}", _json);
        LossWarnings.RequireReadable($"the {subject}", _json);
    }

    /// <summary>Answers a request.</summary>
    public async Task AnswerAsync(HttpContext http)
    {
        var answer = await CallAsync(http).ConfigureAwait(false);
        await answer.ExecuteAsync(http).ConfigureAwait(false);
    }

    private async Task<SagaAnswer> CallAsync(HttpContext http)
    {
        var call = SagaCall.Read(http);
        if (call.Problem is { } mistake)
        {
            return SagaAnswer.Wrong(mistake);
        }

        JsonDocument body;
        try
        {
            body = await JsonDocument.ParseAsync(http.Request.Body, default, http.RequestAborted).ConfigureAwait(false);
        }
        catch (JsonException failure)
        {
            return Unreadable(failure);
        }

        // The body is read as its type only behind the inbox, so a duplicate gets its answer even if the type changed.
        using var parsed = body;
        JsonException? unread = null;
        try
        {
            return await _step.CallAsync(call, ReadInput, http.RequestServices, http.RequestAborted)
                .ConfigureAwait(false);
        }
        catch (JsonException failure) when (failure == unread)
        {
            return Unreadable(failure);
        }

        T ReadInput()
        {
            try
            {
                return body.Deserialize(_json) ?? throw new JsonException("The value is null.");
            }
            catch (JsonException failure)
            {
                unread = failure;
                throw;
            }
        }
    }

    private static SagaAnswer Unreadable(JsonException failure) =>
        SagaAnswer.Wrong($"The body is not the JSON of {typeof(T).Name}: {PlainText.Line(failure.Message)}");
}
