using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http.Resilience;
using Polly.CircuitBreaker;
using Polly.Timeout;
using Sampan.TestClusters;

namespace Sampan.Services.Tests;

/// <summary>Purpose: failed requests are repeated, unless this could do something twice.</summary>
[Trait("Level", "Slow")]
public sealed class RetryTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [InlineData("GET", 2, HttpStatusCode.OK)]
    [InlineData("POST", 1, HttpStatusCode.ServiceUnavailable)]
    [InlineData("DELETE", 1, HttpStatusCode.ServiceUnavailable)]
    public async Task A_request_that_an_instance_received_is_repeated_if_it_only_reads(
        string method, int received, HttpStatusCode status)
    {
        var requests = 0;
        await using var server = await ServeAsync(
            () => Interlocked.Increment(ref requests) == 1 ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.OK);
        await using var caller = await StartCallerAsync(TimeSpan.Zero, ("busy", server.Urls.First()));
        using var request = new HttpRequestMessage(new HttpMethod(method), "/");
        using var response = await caller.ClientOf("busy").SendAsync(request);
        Assert.Equal((received, status), (requests, response.StatusCode));
    }

    [Theory]
    [InlineData("Defaults=0.2", 2)]
    [InlineData("SafeRetriesOnly=true", 1)]
    [InlineData("Defaults=0.3", 1)]
    public async Task A_second_handler_is_reported_or_kept_from_repeating_a_POST(string setting, int received)
    {
        var requests = 0;
        await using var server = await ServeAsync(
            () => Interlocked.Increment(ref requests) == 1 ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.OK);
        await using var caller = await ServiceProgram.StartAsync(
            (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString(),
            "caller",
            builder => builder.Services.AddHttpClient("own")
                .AddStandardResilienceHandler(options => options.Retry.Delay = TimeSpan.Zero),
            settings: $"--SampanServices:{setting}");
        using var usual = caller.ClientOf("usual");
        using var http = caller.Application.Services.GetRequiredService<IHttpClientFactory>().CreateClient("own");
        using var response = await http.PostAsync(server.Urls.First(), content: null);
        Assert.Equal(received, requests);
        Assert.Equal(
            received - 1, caller.Lines.All.Count(line => line.Contains("a second resil", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task No_request_fails_while_one_of_two_instances_refuses_connections()
    {
        await using var server = await ServeAsync(() => HttpStatusCode.OK);
        await using var caller = await StartCallerAsync(
            TimeSpan.FromHours(1), ("half", "http://127.0.0.1:1"), ("half", server.Urls.First()));
        var http = caller.ClientOf("half");

        // After 100 attempts, the circuit breaker decides.
        for (var i = 0; i < 200; i++)
        {
            using var response = await http.PostAsync("/", new StringContent("one"));
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        }
    }

    // Sagas mark their calls like this.
    [Fact]
    public async Task A_request_whose_sender_retries_it_waits_for_no_third_attempt()
    {
        await using var caller = await StartCallerAsync(TimeSpan.FromHours(1), ("down", "http://127.0.0.1:1"));
        using var request = new HttpRequestMessage(HttpMethod.Post, "/");
        request.Options.Set(new HttpRequestOptionsKey<bool>("Sampan.OwnRetries"), value: true);
        await Assert.ThrowsAsync<HttpRequestException>(() => caller.ClientOf("down").SendAsync(request));
    }

    [Fact]
    public async Task The_call_of_a_saga_outlasts_the_timeouts_of_other_requests()
    {
        var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var slow = builder.Build();
        slow.Map("/", () => answer.Task);
        await slow.StartAsync();
        await using var caller = await ServiceProgram.StartAsync(
            (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString(),
            "caller",
            program => program.Services.ConfigureAll<HttpStandardResilienceOptions>(options =>
                options.AttemptTimeout.Timeout = options.TotalRequestTimeout.Timeout = TimeSpan.FromSeconds(1)),
            settings: [$"--Services:slow:http:0={slow.Urls.First()}"]);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/");
        request.Options.Set(new HttpRequestOptionsKey<bool>("Sampan.OwnRetries"), value: true);
        var call = caller.ClientOf("slow").SendAsync(request);
        await Assert.ThrowsAsync<TimeoutRejectedException>(() => caller.ClientOf("slow").PostAsync("/", null));
        answer.SetResult();
        using var response = await call;
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task Failures_of_one_service_do_not_stop_requests_to_another()
    {
        await using var failing = await ServeAsync(() => HttpStatusCode.InternalServerError);
        await using var working = await ServeAsync(() => HttpStatusCode.OK);
        await using var caller = await StartCallerAsync(
            TimeSpan.Zero, ("failing", failing.Urls.First()), ("working", working.Urls.First()));
        var http = caller.ClientOf("failing");
        await Assert.ThrowsAsync<BrokenCircuitException>(async () =>
        {
            // The circuit breaker needs 100 requests.
            for (var i = 0; i < 200; i++)
            {
                using var failed = await http.PostAsync("/", null);
            }
        });
        using var response = await caller.ClientOf("working").PostAsync("/", null);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    private static async Task<WebApplication> ServeAsync(Func<HttpStatusCode> answer)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var server = builder.Build();
        server.Map("/", () => Results.StatusCode((int)answer()));
        await server.StartAsync();
        return server;
    }

    // Starts a program that knows the addresses of services by its configuration, and repeats requests after a delay.
    private async Task<ServiceProgram> StartCallerAsync(
        TimeSpan delay, params (string Service, string Address)[] addresses) =>
        await ServiceProgram.StartAsync(
            (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString(),
            "caller",
            builder => builder.Services.ConfigureAll<HttpStandardResilienceOptions>(
                options => options.Retry.Delay = delay),
            settings: [.. addresses.Select((known, i) => $"--Services:{known.Service}:http:{i}={known.Address}")]);
}
