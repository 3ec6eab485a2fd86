using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Services.Tests;

/// <summary>Purpose: the application's resilience handler repeats no request that could do something twice.</summary>
[Trait("Level", "Slow")]
public sealed class RetryTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [InlineData("GET", null, 2)]
    [InlineData("POST", null, 1)]
    [InlineData("DELETE", null, 1)]
    [InlineData("POST", "true", 1)]
    [InlineData("POST", "false", 2)]
    public async Task A_request_that_an_instance_received_is_repeated_if_it_only_reads_or_the_setting_allows_it(
        string method, string? safeRetriesOnly, int received)
    {
        var requests = 0;
        await using var server = await ServeAsync(
            () => Interlocked.Increment(ref requests) == 1 ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.OK);
        await using var caller = await StartCallerAsync(
            safeRetriesOnly is null ? [] : [$"--SampanServices:SafeRetriesOnly={safeRetriesOnly}"]);
        using var request = new HttpRequestMessage(new HttpMethod(method), server.Urls.First());
        using var response = await caller.ClientOf("any").SendAsync(request);
        Assert.Equal(received, requests);
    }

    [Fact]
    public async Task No_request_fails_while_one_of_two_instances_refuses_connections()
    {
        await using var server = await ServeAsync(() => HttpStatusCode.OK);
        await using var caller = await StartCallerAsync(
            $"--Services:half:http:0=http://127.0.0.1:{Ports.Take(1)[0]}",
            $"--Services:half:http:1={server.Urls.First()}");
        var http = caller.ClientOf("half");
        for (var i = 0; i < 10; i++)
        {
            using var response = await http.PostAsync("/", new StringContent("one"));
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        }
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

    // Starts a program that gives all its clients the standard resilience handler.
    private async Task<ServiceProgram> StartCallerAsync(params string[] settings) => await ServiceProgram.StartAsync(
        (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString(),
        "caller",
        builder => builder.Services.ConfigureHttpClientDefaults(
            http => http.AddStandardResilienceHandler(options => options.Retry.Delay = TimeSpan.Zero)),
        settings: settings);
}
