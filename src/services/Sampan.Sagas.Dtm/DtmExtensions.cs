using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Claims;
using Sampan.Dtm;
using Sampan.Steps;
using Sampan.Tenants;

namespace Sampan;

/// <summary>Adds DTM's HTTP API to a program.</summary>
public static class DtmExtensions
{
    /// <summary>
    /// Adds transactions of DTM's modes saga and msg. Call <c>AddSampanServices</c> or <c>AddEtcdClient</c> too, and
    /// map the endpoints by <see cref="MapDtm"/>.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddDtm("http://bank-a/", "http://bank-b/");
    ///
    /// app.MapDtm().RequireAuthorization("services");
    /// </code>
    /// </example>
    /// <param name="services">The services of the program.</param>
    /// <param name="addresses">The beginnings of all addresses that transactions may call.</param>
    /// <exception cref="ArgumentException">An address is wrong.</exception>
    public static IServiceCollection AddDtm(this IServiceCollection services, params string[] addresses)
    {
        var allowed = new AllowedAddresses(addresses);
        SampanSagaExtensions.AddSagaClient(services);
        EarlyEndpoints.AddTo(services);
        return services
            .Configure<DeclaredNames>(names => names.All.Add(new DeclaredName(DeclaredName.Saga, "dtm")))
            .AddSingleton(provider => DtmRequests.Create(allowed, provider))
            .AddSingleton<IHostedService>(provider => provider.GetRequiredService<DtmRequests>().Host);
    }

    /// <summary>
    /// Maps <c>/api/dtmsvr/submit</c> and the other endpoints that clients of DTM call. The application starts only if
    /// they have an authorization policy or <c>AllowAnonymous</c>.
    /// </summary>
    public static IEndpointConventionBuilder MapDtm(this IEndpointRouteBuilder endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        var requests = endpoints.ServiceProvider.GetService<DtmRequests>()
            ?? throw new InvalidOperationException("MapDtm needs the addresses that it may call: call AddDtm too.");
        var group = endpoints.MapGroup("/api/dtmsvr");
        group.MapGet("newGid", (RequestDelegate)requests.NewIdAsync);
        group.MapGet("query", (RequestDelegate)requests.QueryAsync);
        group.MapPost("prepare", (RequestDelegate)requests.PrepareAsync);
        group.MapPost("submit", (RequestDelegate)requests.SubmitAsync);
        group.MapPost("abort", (RequestDelegate)requests.AbortAsync);
        group.Map("{operation}", (RequestDelegate)DtmRequests.RefuseAsync);
        return AccessDecision.Require(group, nameof(MapDtm), "submit and abort transactions");
    }
}
