using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Http.Resilience;
using Microsoft.Extensions.Logging;

namespace Sampan.Hosts;

/// <summary>Warns once about each client to which the application has added its own resilience handler.</summary>
internal sealed class SecondHandlerWarning(IServiceProvider services) : IHttpMessageHandlerBuilderFilter
{
    private readonly ConcurrentDictionary<string, bool> _warned = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public Action<HttpMessageHandlerBuilder> Configure(Action<HttpMessageHandlerBuilder> next) => builder =>
    {
        next(builder);
        var name = builder.Name ?? string.Empty;
        if (builder.AdditionalHandlers.OfType<ResilienceHandler>().Skip(1).Any() && _warned.TryAdd(name, value: true))
        {
            // A provider of logs can itself need an HttpClient, so the constructor cannot take the factory.
            Log.SecondHandler(services.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.Services"), name);
        }
    };
}
