using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Plan;
using Sampan.Sagas.Tests.Fixture;
using Sampan.Steps;

namespace Sampan.Sagas.Tests.Steps;

/// <summary>Tests what the answers of HTTP services mean.</summary>
[Trait("Level", "Slow")]
public sealed class HttpStepTests
{
    private const string Busy = "means that an earlier call still runs, and 422 refuses a step";

    [Theory]
    [InlineData(200, "", "Done", "")]
    [InlineData(204, "", "Done", "")]
    [InlineData(422, "no money", "Refused", "no money")]
    [InlineData(422, """{"title":"Unprocessable","detail":"no money"}""", "Refused", "no money")]
    [InlineData(409, "sold out", "Busy", $"URL answered 409: sold out; 409 {Busy}")]
    [InlineData(425, "", "Busy", $"URL answered 425; 425 {Busy}")]
    [InlineData(404, "", "Unknown", "URL answered 404")]
    [InlineData(500, "first\nsecond", "Unknown", "URL answered 500: first second")]
    [InlineData(502, "<html>Bad gateway</html>", "Unknown", "URL answered 502")]
    [InlineData(302, "", "Unknown", "URL answered 302, to /login; redirects are not followed")]
    public async Task An_answer_decides_what_follows(int status, string body, string result, string reason)
    {
        await using var service = await WebProgram.StartAsync(_ => { }, application =>
        {
            application.MapPost("/pay", async context =>
            {
                Assert.Equal("\"0198/pay\"", context.Request.Headers["Idempotency-Key"]);
                Assert.Equal("{\"amount\":30}", await new StreamReader(context.Request.Body).ReadToEndAsync());
                context.Response.StatusCode = status;
                context.Response.Headers.Location = status == 302 ? "/login" : null;
                context.Response.ContentType = body.StartsWith('<') ? "text/html; charset=utf-8" : "application/json";
                await context.Response.WriteAsync(body);
            });
            application.MapGet("/login", () => "Please log in");
        });
        var outcome = await CallAsync($"{service.Address}/pay?token=secret");
        Assert.Equal(
            (Enum.Parse<CallResult>(result), reason.Replace("URL", $"{service.Address}/pay", StringComparison.Ordinal)),
            (outcome.Result, outcome.Reason));
    }

    // Services of version 0.4 answer with these headers. The last value is the result after a lost answer.
    [Theory]
    [InlineData(422, "sampan-refusal", false, "RefusedInPart", "RefusedInPart")]
    [InlineData(409, "sampan-refusal", false, "RefusedInPart", "RefusedInPart")]
    [InlineData(500, "sampan-refusal", true, "RefusedInPart", "RefusedInPart")]
    [InlineData(500, "sampan-refusal", false, "Unknown", "Unknown")]
    [InlineData(422, "sampan-undo", true, "RefusedInPart", "RefusedInPart")]
    [InlineData(422, "sampan-disputed", true, "Disputed", "Disputed")]
    [InlineData(422, "sampan-early", false, "Refused", "Disputed")]
    [InlineData(422, "other", false, "Refused", "Refused")]
    [InlineData(422, "other", true, "Refused", "RefusedInPart")]
    public async Task The_headers_of_an_inbox_qualify_a_refusal(
        int status, string header, bool hasUndo, string result, string afterLoss)
    {
        await using var service = await WebProgram.StartAsync(_ => { }, web => web.MapPost("/", (HttpResponse answer) =>
        {
            answer.StatusCode = status;
            answer.Headers[header] = "true";
        }));

        var outcome = await CallAsync(service.Address, hasUndo ? service.Address : null);

        Assert.Equal((result, afterLoss), ($"{outcome.Result}", $"{outcome.AfterLostAnswer(hasUndo).Result}"));
    }

    [Fact]
    public async Task A_conflict_in_a_service_of_0_4_repeats_the_request_at_once()
    {
        List<string> offers = [];
        await using var service = await WebProgram.StartAsync(_ => { }, web => web.MapPost("/", (HttpContext http) =>
        {
            offers.Add($"{http.Request.Headers["sampan-conflict"]}");
            if (offers.Count < 3)
            {
                http.Response.StatusCode = 409;
                http.Response.Headers["sampan-conflict"] = "repeat";
            }
        }));

        Assert.Equal(CallResult.Done, (await CallAsync(service.Address)).Result);
        Assert.Equal(["repeat", "repeat", "repeat"], offers);
    }

    [Fact]
    public async Task A_service_that_does_not_run_was_not_reached()
    {
        var service = await WebProgram.StartAsync(_ => { });
        var address = service.Address;
        await service.DisposeAsync();
        var outcome = await CallAsync($"{address}/pay?token=secret");
        Assert.Equal(CallResult.Unreached, outcome.Result);
        Assert.StartsWith($"{address}/pay: Connection refused", outcome.Reason, StringComparison.Ordinal);
    }

    private static async Task<CallOutcome> CallAsync(string url, string? undo = null)
    {
        await using var services = new ServiceCollection()
            .AddSaga<string>("pay", saga => saga.Post("pay", url, undo)).BuildServiceProvider();
        var step = services.GetRequiredService<SagaDefinition>().Steps[0].Create(services);
        var input = JsonSerializer.SerializeToElement(new { amount = 30 });
        return await step.CallAsync(input, new SagaCall("0198", "pay"), default);
    }
}
