using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Sampan.Tenants;

/// <summary>
/// Builds the endpoints of a web application during its start, so that an endpoint without a decision about access
/// fails the start. Routing itself builds them only for the first request.
/// </summary>
internal sealed class EarlyEndpoints(IServiceProvider services) : IHostedLifecycleService
{
    /// <summary>Adds the class unless the application has it.</summary>
    public static void AddTo(IServiceCollection services) =>
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, EarlyEndpoints>());

    /// <summary>Builds the endpoints. Routing knows them only after the web server has started.</summary>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        // WithSagaTenant cannot add a service, so the packages that add tenants do. They also run without ASP.NET Core.
        var type = Type.GetType("Microsoft.AspNetCore.Routing.EndpointDataSource, Microsoft.AspNetCore.Routing");
        if (type is not null && services.GetService(type) is { } source)
        {
            type.GetProperty("Endpoints")?.GetValue(
                source, BindingFlags.DoNotWrapExceptions, binder: null, index: null, culture: null);
        }

        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
