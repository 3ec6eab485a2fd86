using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.TestSupport;

namespace Sampan.AspNetCore.Tests;

/// <summary>Purpose: a web service with a key-value store answers correctly, and its operator is informed.</summary>
public sealed class WebServiceTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-web-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Values_are_json_sizes_are_the_fault_of_the_caller_and_requests_are_counted()
    {
        var counted = new TaskCompletionSource();
        using var listener = new MeterListener { InstrumentPublished = (one, to) => to.EnableMeasurementEvents(one) };
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) =>
        {
            if (instrument.Name is "sampan.regions.requests" && tags is [{ Value: "read" }, { Value: "ok" }])
            {
                counted.TrySetResult();
            }
        });
        listener.Start();
        await using var host = await StoreHost.StartAsync(
            _folder,
            options => options.RequestTimeout = TimeSpan.FromMinutes(2),
            endpoints: MapKeys,
            protocols: HttpProtocols.Http1,
            groups: groups => groups.AddKeyValues());
        using var client = new HttpClient { BaseAddress = new Uri(host.Address) };
        Assert.Equal(HttpStatusCode.OK, await AppendAsync(key: 1, value: 1));
        Assert.Equal("""{"key":"AA==","value":"AA==","revision":1}""", await client.GetStringAsync("/"));
        Assert.True(counted.Task.IsCompleted);

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, await AppendAsync(key: 1, value: 2_000_000));
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, await AppendAsync(key: 1, value: 1 << 20));
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, await AppendAsync(key: 4097, value: 1));
        Assert.Equal(HttpStatusCode.BadRequest, await AppendAsync(key: 0, value: 1));

        async Task<HttpStatusCode> AppendAsync(int key, int value)
        {
            using var answer = await client.PostAsync($"/{key}/{value}", content: null);
            return answer.StatusCode;
        }
    }

    [Theory]
    [InlineData("open", 1)]
    [InlineData("policy", 0)]
    [InlineData("group", 0)]
    [InlineData("fallback", 0)]
    [InlineData("anonymous", 0)]
    public async Task Services_without_a_policy_cause_one_warning(string access, int warnings)
    {
        using var lines = new LogLines();
        await using var host = await StoreHost.StartAsync(
            _folder,
            services: services =>
            {
                KeyAuthentication.AddTo(services.AddSingleton<ILoggerProvider>(lines));
                services.AddAuthorization(all => all.FallbackPolicy = access is "fallback" ? all.DefaultPolicy : null);
            },
            endpoints: app => _ = access switch
            {
                "policy" => app.MapSampan().RequireAuthorization(),
                "group" => app.MapGroup(string.Empty).RequireAuthorization().MapSampan(),
                "anonymous" => app.MapSampan().AllowAnonymous(),
                _ => app.MapSampan(),
            },
            protocols: HttpProtocols.Http1);
        using var client = new HttpClient();
        using var answer = await client.GetAsync(new Uri(host.Address));
        Assert.Equal(warnings, lines.All.Count(line => line.StartsWith("MapSampan has no", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_store_serves_only_after_a_decision_about_access(bool isAnonymous)
    {
        await using var host = await StoreHost.StartAsync(
            _folder,
            endpoints: app => _ = isAnonymous ? app.MapSampan().AllowAnonymous() : app.MapSampan());
        await using var client = host.Connect();
        var failure = await Record.ExceptionAsync(async () => await client.Group(1).ReadStatusAsync());
        Assert.Equal(!isAnonymous, $"{failure}".Contains("needs RequireAuthorization", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_fallback_policy_decides_without_the_authorization_middleware(bool isAllowed)
    {
        await using var host = await StoreHost.StartAsync(
            _folder,
            services: services => KeyAuthentication.AddTo(services.AddAuthorization(all =>
                all.FallbackPolicy = new AuthorizationPolicyBuilder().RequireAssertion(_ => isAllowed).Build())),
            endpoints: app =>
            {
                // With this mark, WebApplication adds no middleware, like a host with a Startup class.
                ((IApplicationBuilder)app).Properties["__AuthorizationMiddlewareSet"] = true;
                app.MapSampan();
            });
        await using var client = host.Connect();

        var failure = await Record.ExceptionAsync(async () => await client.Group(1).ReadStatusAsync());

        Assert.Equal(isAllowed ? null : true, failure?.Message.Contains("refuses this caller"));
    }

    private static void MapKeys(WebApplication app)
    {
        app.UseSampanProblemDetails();
        app.MapGet("/", async (KeyValueStore store) => await store.GetAsync(new byte[1]));
        app.MapPost("/{key}/{value}", async (int key, int value, KeyValueStore store) =>
            await store.WriteAsync(KeyWrite.Append(new byte[key], new byte[value])));
    }
}
