using System.Data.Common;
using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Tenants;

namespace Sampan.Sagas.Tests.Steps;

/// <summary>Purpose: an application starts only if it has decided who may call the endpoints of sagas.</summary>
public sealed class AccessDecisionTests
{
    private const string Step = "MapStep";
    private const string Dtm = "MapDtm";
    private const string Tenant = "WithSagaTenant";

    public static TheoryData<string, string> Decisions
    {
        get
        {
            var all = new TheoryData<string, string> { { Step, "attribute" }, { Tenant, "attribute" } };
            foreach (var method in new[] { Step, Dtm, Tenant })
            {
                foreach (var decision in new[] { "anonymous", "policy", "open group", "closed group", "fallback" })
                {
                    all.Add(method, decision);
                }
            }

            return all;
        }
    }

    [Theory]
    [InlineData(Step, "none", "/api/withdraw")]
    [InlineData(Step, "other endpoint", "/api/withdraw")]
    [InlineData(Dtm, "none", "/api/api/dtmsvr/newGid")]
    [InlineData(Tenant, "none", "/api/book")]
    public async Task Without_a_decision_the_start_fails_with_the_remedy(string method, string decision, string route)
    {
        await using var application = Build(method, decision);
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => application.StartAsync());
        Assert.StartsWith($"The endpoint {route} has no authorization policy", refusal.Message);
        Assert.Contains($"RequireAuthorization on the result of {method}", refusal.Message);
        Assert.False(application.Lifetime.ApplicationStarted.IsCancellationRequested);
        await application.StopAsync();
    }

    [Theory]
    [MemberData(nameof(Decisions))]
    public async Task Each_way_to_decide_lets_the_application_start(string method, string decision)
    {
        await using var application = Build(method, decision);
        await application.StartAsync();
        var endpoints = application.Services.GetRequiredService<EndpointDataSource>().Endpoints;
        Assert.Equal(
            decision is "policy" or "closed group" or "attribute",
            endpoints.Any(endpoint => endpoint.Metadata.GetMetadata<IAuthorizeData>() is not null));
        await application.StopAsync();
    }

    [Theory]
    [InlineData(Step, "none")]
    [InlineData(Dtm, "none")]
    [InlineData(Tenant, "none")]
    [InlineData(Tenant, "before routing")]
    [InlineData(Tenant, "after routing")]
    public async Task A_fallback_policy_decides_wherever_the_authorization_middleware_is(string method, string place)
    {
        var checks = 0;
        using var host = BuildWithStartup(method, place, request =>
        {
            checks++;
            return request.Request.Headers.ContainsKey("x-key");
        });
        await host.StartAsync();
        var addresses = host.Services.GetRequiredService<IServer>().Features
            .GetRequiredFeature<IServerAddressesFeature>().Addresses;
        using var client = new HttpClient { BaseAddress = new Uri(addresses.Single()) };
        var path = method is Dtm ? "/api/dtmsvr/unknown" : "/withdraw";

        using var stranger = await client.PostAsync(path, content: null);
        client.DefaultRequestHeaders.Add("x-key", "open");
        using var caller = await client.PostAsync(path, content: null);

        Assert.Equal(HttpStatusCode.Unauthorized, stranger.StatusCode);
        Assert.NotEqual(HttpStatusCode.Unauthorized, caller.StatusCode);
        Assert.True(method is not Tenant || caller.IsSuccessStatusCode);
        Assert.True(place is "before routing" || checks == 2, $"The policy ran {checks} times for two requests.");
        await host.StopAsync();
    }

    [Fact]
    public async Task A_worker_with_tenants_needs_no_endpoints()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddTenants(_ => null);
        using var host = builder.Build();
        await host.StartAsync();
        await host.StopAsync();
    }

    private static WebApplication Build(string method, string decision)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        AddServices(builder.Services, method);
        if (decision is "fallback")
        {
            builder.Services.AddAuthorization(options => options.FallbackPolicy = options.DefaultPolicy);
        }

        var application = builder.Build();
        application.Urls.Add("http://127.0.0.1:0");
        application.MapGet("/other", () => "open");
        var group = application.MapGroup("/api");
        var endpoint = (method, decision) switch
        {
            (Step, "attribute") => group.MapStep<Transfer, GuardedWithdraw>("/withdraw"),
            (Step, _) => group.MapStep<Transfer, Withdraw>("/withdraw"),
            (Tenant, "attribute") => group.MapPost("/book", [Authorize] () => "done").WithSagaTenant(),
            (Tenant, _) => group.MapPost("/book", () => "done").WithSagaTenant(),
            _ => group.MapDtm(),
        };
        _ = decision switch
        {
            "anonymous" => endpoint.AllowAnonymous(),
            "policy" => endpoint.RequireAuthorization(),
            "open group" => group.AllowAnonymous(),
            "closed group" => group.RequireAuthorization(),
            "other endpoint" => group.MapGet("/balance", () => 0).AllowAnonymous(),
            _ => endpoint,
        };
        return application;
    }

    // Unlike WebApplication, this host adds no middleware by itself.
    private static IHost BuildWithStartup(string method, string place, Func<HttpContext, bool> allows) =>
        new HostBuilder().ConfigureWebHost(web => web.UseKestrel().UseUrls("http://127.0.0.1:0")
            .ConfigureServices(services =>
            {
                AddServices(services.AddRouting(), method);
                services.AddAuthentication().AddBearerToken();
                services.AddDataProtection().UseEphemeralDataProtectionProvider();
                services.AddAuthorization(options => options.FallbackPolicy = new AuthorizationPolicyBuilder()
                    .RequireAssertion(check => check.Resource is HttpContext request && allows(request)).Build());
            })
            .Configure(app =>
            {
                _ = place switch
                {
                    "before routing" => app.UseAuthorization().UseRouting(),
                    "after routing" => app.UseRouting().UseAuthorization(),
                    _ => app.UseRouting(),
                };
                app.UseEndpoints(endpoints => _ = method switch
                {
                    Step => endpoints.MapStep<Transfer, Withdraw>("/withdraw"),
                    Tenant => endpoints.MapPost("/withdraw", () => "done").WithSagaTenant(),
                    _ => endpoints.MapDtm(),
                });
            })).Build();

    private static void AddServices(IServiceCollection services, string method)
    {
        _ = method switch
        {
            Step => services.AddTransactions<DbConnection>(_ => new SqliteConnection("Data Source=:memory:")),
            Dtm => services.AddEtcdClient("http://127.0.0.1:1").AddDtm("http://bank/"),
            _ => services.AddTenants(_ => null),
        };

        // The other services would connect to the cluster and to the database.
        foreach (var other in services.Where(one => one.ServiceType == typeof(IHostedService)
            && one.ImplementationType != typeof(EarlyEndpoints)).ToArray())
        {
            services.Remove(other);
        }
    }

    private sealed record Transfer(long Amount);

    [Transactional<DbConnection>]
    private class Withdraw : ISagaStep<Transfer>
    {
        public Task<SagaAnswer> RunAsync(Transfer input, SagaCall call, CancellationToken cancellation) =>
            Task.FromResult(SagaAnswer.Done);
    }

    [Authorize]
    private sealed class GuardedWithdraw : Withdraw;
}
