using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.ServiceDiscovery.Http;
using Sampan.Balancing;
using Sampan.Requests;

namespace Sampan.Endpoints;

/// <summary>
/// Puts a <see cref="BalancingHandler"/> wherever .NET would resolve names: in clients with <c>AddServiceDiscovery</c>,
/// and in those that ask for a handler, as YARP does. Each client also gets a <see cref="CallObserver"/>
/// and a <see cref="SendTracker"/>.
/// </summary>
internal sealed class BalancingHandlers : IServiceDiscoveryHttpMessageHandlerFactory, IHttpMessageHandlerBuilderFilter
{
    private readonly ServiceEndpointResolver _resolver;
    private readonly IServiceDiscoveryHttpMessageHandlerFactory _standard;

    // The type of .NET's handler is not public.
    private readonly Type _standardType;

    private BalancingHandlers(ServiceEndpointResolver resolver, IServiceDiscoveryHttpMessageHandlerFactory standard)
    {
        _resolver = resolver;
        _standard = standard;
        using var sample = standard.CreateHandler(new CallObserver());
        _standardType = sample.GetType();
    }

    /// <summary>Adds it to services that have .NET's service discovery.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var standard = services.First(one => one.ServiceType == typeof(IServiceDiscoveryHttpMessageHandlerFactory));
        services.AddSingleton(provider => new BalancingHandlers(
                provider.GetRequiredService<ServiceEndpointResolver>(),
                (IServiceDiscoveryHttpMessageHandlerFactory)Create(provider, standard)))
            .AddSingleton<IServiceDiscoveryHttpMessageHandlerFactory>(
                provider => provider.GetRequiredService<BalancingHandlers>())
            .AddSingleton<IHttpMessageHandlerBuilderFilter>(
                provider => provider.GetRequiredService<BalancingHandlers>());
    }

    /// <inheritdoc/>
    public HttpMessageHandler CreateHandler(HttpMessageHandler handler) =>
        new BalancingHandler(_resolver, _standard) { InnerHandler = new SendTracker { InnerHandler = handler } };

    /// <inheritdoc/>
    public Action<HttpMessageHandlerBuilder> Configure(Action<HttpMessageHandlerBuilder> next) => builder =>
    {
        next(builder);
        var handlers = builder.AdditionalHandlers;
        for (var index = 0; index < handlers.Count; index++)
        {
            if (handlers[index].GetType() == _standardType)
            {
                handlers[index].Dispose();
                handlers[index] = new BalancingHandler(_resolver, _standard);
            }
        }

        handlers.Add(new CallObserver());
        handlers.Add(new SendTracker());
    };

    private static object Create(IServiceProvider provider, ServiceDescriptor service) =>
        service.ImplementationType is { } type
            ? ActivatorUtilities.CreateInstance(provider, type)
            : service.ImplementationInstance ?? service.ImplementationFactory?.Invoke(provider)
                ?? throw new InvalidOperationException("Service discovery is registered in an unknown way.");
}
