using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sampan.Calls;
using Sampan.Earlier;
using Sampan.Inbox;
using Sampan.Plan;
using Sampan.Transactional;

namespace Sampan.Steps;

/// <summary>A step that posts JSON to an HTTP endpoint.</summary>
internal sealed class HttpStep(
    IHttpClientFactory clients,
    HttpRequests requests,
    Func<JsonElement, SagaCall, string>? body,
    Func<JsonElement, SagaCall, string>? undoBody) : IStepCode
{
    // An answer can have more members than the type of the result, and only those of the type are stored.
    private const int AnswerBytesMax = 1024 * 1024;

    /// <inheritdoc/>
    public async Task<CallOutcome> CallAsync(JsonElement input, SagaCall call, CancellationToken stop)
    {
        if ((call.IsUndo ? requests.Undo : call.IsConfirm ? requests.Confirm : requests.Run) is not { } url)
        {
            return new CallOutcome(CallResult.Unreached, $"the step {call.Step} has no undo");
        }

        var preparing = PrepareAsync(input, call);
        await ((Task)preparing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!preparing.IsCompletedSuccessfully)
        {
            var reason = preparing.Exception?.GetBaseException().Message ?? "it was canceled";
            return new CallOutcome(CallResult.Unreached, $"cannot create the request: {reason}") { IsLocal = true };
        }

        var prepared = await preparing.ConfigureAwait(false);
        using var client = prepared.Client;
        stop.ThrowIfCancellationRequested();
        var outcome = await PostAsync(client, url, prepared.Body, call, stop).ConfigureAwait(false);
        for (var attempt = 1; outcome.HasConflict && attempt < EarlierHeaders.AttemptsMax; attempt++)
        {
            outcome = await PostAsync(client, url, prepared.Body, call, stop).ConfigureAwait(false);
            if (outcome.Result == CallResult.Unreached)
            {
                // The earlier request can have committed in another database before its conflict.
                outcome = outcome with { Result = CallResult.Unknown };
            }
        }

        return outcome;
    }

    private async Task<CallOutcome> PostAsync(
        HttpClient client, Uri url, string json, SagaCall call, CancellationToken stop)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Content = new StringContent(json, Encoding.UTF8, "application/json"),
        };
        request.Headers.TryAddWithoutValidation(EarlierHeaders.Conflict, EarlierHeaders.Repeat);
        foreach (var (name, value) in call.Headers)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        var hasResult = requests.HasResult && !call.IsUndo && !call.IsConfirm;
        return await HttpCall.CallAsync(client, request, hasResult ? ReadResultAsync : ReadAsync, stop)
            .ConfigureAwait(false);
    }

    private async Task<(string Body, HttpClient Client)> PrepareAsync(JsonElement input, SagaCall call)
    {
        var write = call.IsUndo ? undoBody : body;
        if (write is not null || requests.Client is not null)
        {
            // Code of the application can block its thread. The caller must still be able to leave it.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        var text = write?.Invoke(input, call) ?? (call.Outcome is { } end ? BodyOf(end, input) : input.GetRawText());
        var client = clients.CreateClient(requests.Client ?? HttpCall.ClientName);
        if (requests.Client is not null)
        {
            // The default of 100 seconds would shorten the limit of the step.
            client.Timeout = Timeout.InfiniteTimeSpan;
        }

        return (text, client);
    }

    private static string BodyOf(SagaResult end, JsonElement input) => new JsonObject
    {
        ["id"] = end.Id,
        ["state"] = end.State.ToString(),
        ["reason"] = end.Reason,
        ["input"] = JsonNode.Parse(input.GetRawText()),
    }.ToJsonString();

    private async Task<CallOutcome> ReadResultAsync(HttpResponseMessage response, CancellationToken stop)
    {
        var outcome = await ReadAsync(response, stop).ConfigureAwait(false);
        if (outcome.Result != CallResult.Done)
        {
            return outcome;
        }

        await response.Content.LoadIntoBufferAsync(AnswerBytesMax, stop).ConfigureAwait(false);
        var answer = await response.Content.ReadAsStringAsync(stop).ConfigureAwait(false);
        try
        {
            return outcome with { Value = JsonElement.Parse(answer) };
        }
        catch (JsonException)
        {
            // The message of the parser quotes the answer, which can be secret.
            return outcome;
        }
    }

    private async Task<CallOutcome> ReadAsync(HttpResponseMessage response, CancellationToken stop)
    {
        if (response.Headers.Contains(EarlierHeaders.Conflict) && response.StatusCode == HttpStatusCode.Conflict)
        {
            var address = HttpCall.AddressOf(response.RequestMessage);
            return new CallOutcome(CallResult.Unknown, $"the transactions of {address} keep conflicting")
            {
                HasConflict = true,
            };
        }

        if (response.Headers.TryGetValues(RefusalHeader.Name, out var refusals))
        {
            return RefusalHeader.OutcomeOf(
                RefusalHeader.ReasonOf(refusals.First()), (int)response.StatusCode >= 500 && requests.Undo is null);
        }

        if (response.IsSuccessStatusCode)
        {
            // A service that fails after it has sent the status can only break off the body.
            if (response.Content.Headers.ContentLength is null)
            {
                var reading = requests.HasResult
                    ? response.Content.LoadIntoBufferAsync(AnswerBytesMax, stop)
                    : response.Content.CopyToAsync(Stream.Null, stop);
                await reading.ConfigureAwait(false);
            }

            return new CallOutcome(CallResult.Done, string.Empty);
        }

        var status = (int)response.StatusCode;
        var url = HttpCall.AddressOf(response.RequestMessage);
        var reason = await AnswerText.ReadReasonAsync(response, stop).ConfigureAwait(false);
        var answer = $"{url} answered {status}{(reason.Length > 0 ? $": {reason}" : string.Empty)}";
        return status switch
        {
            422 when response.Headers.Contains(RefusalHeader.DisputedName) =>
                new CallOutcome(CallResult.Disputed, AnswerRules.Dispute),
            422 when requests.Undo is not null && response.Headers.Contains(EarlierHeaders.Undo) =>
                new CallOutcome(CallResult.RefusedInPart, reason.Length > 0 ? reason : $"{url} refused"),
            422 => new CallOutcome(CallResult.Refused, reason.Length > 0 ? reason : $"{url} refused")
            {
                SkipsInbox = response.Headers.Contains(EarlierHeaders.Early),
            },
            409 or 425 => new CallOutcome(
                CallResult.Busy, $"{answer}; {status} means that an earlier call still runs, and 422 refuses a step"),
            >= 300 and < 400 => new CallOutcome(
                CallResult.Unknown,
                $"{url} answered {status}, to {response.Headers.Location}; redirects are not followed"),
            _ => new CallOutcome(CallResult.Unknown, answer),
        };
    }
}
