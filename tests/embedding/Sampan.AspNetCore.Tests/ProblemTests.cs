using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.AspNetCore.Tests;

/// <summary>Purpose: callers of a web service learn from the answer whether they may repeat a request.</summary>
public sealed class ProblemTests
{
    [Theory]
    [InlineData(RaftErrorCode.NoLeader, RequestOutcome.NotApplied, HttpStatusCode.ServiceUnavailable)]
    [InlineData(RaftErrorCode.Busy, RequestOutcome.NotApplied, HttpStatusCode.ServiceUnavailable)]
    [InlineData(RaftErrorCode.TimedOut, RequestOutcome.Unknown, HttpStatusCode.GatewayTimeout)]
    [InlineData(RaftErrorCode.TooLarge, RequestOutcome.NotApplied, HttpStatusCode.RequestEntityTooLarge)]
    [InlineData(RaftErrorCode.InvalidChange, RequestOutcome.NotApplied, HttpStatusCode.Conflict)]
    public async Task A_failure_of_a_group_is_a_problem(
        RaftErrorCode code, RequestOutcome outcome, HttpStatusCode status)
    {
        using var answer = await AnswerAsync(new RaftException(code, outcome, "why it failed"));
        await AssertProblemAsync(answer, status, "why it failed");
        Assert.Equal(
            status == HttpStatusCode.ServiceUnavailable ? TimeSpan.FromSeconds(1) : null,
            answer.Headers.RetryAfter?.Delta);
    }

    [Fact]
    public async Task A_refused_command_is_a_conflict()
    {
        using var answer = await AnswerAsync(new CommandException("there are only 30"));
        await AssertProblemAsync(answer, HttpStatusCode.Conflict, "there are only 30");
    }

    /// <summary>The program logs and answers them as all others.</summary>
    [Fact]
    public async Task Mistakes_of_the_program_remain_exceptions()
    {
        foreach (var mistake in new Exception[]
        {
            new RaftException(RaftErrorCode.Poisoned, RequestOutcome.Unknown, "why it failed"),
            new RaftException(RaftErrorCode.UnknownGroup, RequestOutcome.NotApplied, "why it failed")
            {
                IsFinal = true,
            },
            new InvalidOperationException("why it failed"),
        })
        {
            using var answer = await AnswerAsync(mistake);
            Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
            Assert.Empty(await answer.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task A_failed_condition_of_a_transaction_is_a_conflict()
    {
        using var answer = await AnswerAsync(new KeyConditionException("The key does not exist."));
        await AssertProblemAsync(answer, HttpStatusCode.Conflict, "The key does not exist.");
    }

    private static async Task AssertProblemAsync(HttpResponseMessage answer, HttpStatusCode status, string detail)
    {
        Assert.Equal(status, answer.StatusCode);
        Assert.Equal("application/problem+json", answer.Content.Headers.ContentType?.MediaType);
        var problem = await answer.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal((int)status, problem.GetProperty("status").GetInt32());
        Assert.Equal(detail, problem.GetProperty("detail").GetString());
    }

    private static async Task<HttpResponseMessage> AnswerAsync(Exception failure)
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        await using var app = builder.Build();
        app.UseSampanProblemDetails();
        app.MapGet("/", string () => throw failure);
        await app.StartAsync();
        using var client = new HttpClient();
        return await client.GetAsync(new Uri(app.Urls.Single()));
    }
}
