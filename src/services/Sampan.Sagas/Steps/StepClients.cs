using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;
using Sampan.Requests;

namespace Sampan.Steps;

/// <summary>Prepares the named clients of an application for the calls of sagas.</summary>
internal static class StepClients
{
    /// <summary>Changes a client after the application has configured it, so the tracker is its last handler.</summary>
    public static void Add(IServiceCollection services, string name) =>
        services.PostConfigure<HttpClientFactoryOptions>(name, options =>
        {
            options.HttpMessageHandlerBuilderActions.Remove(Prepare);
            options.HttpMessageHandlerBuilderActions.Add(Prepare);
        });

    /// <summary>Returns the factory. Throws for an unknown name, which would get a client without its token.</summary>
    public static IHttpClientFactory Require(IServiceProvider provider, string? name)
    {
        var options = provider.GetRequiredService<IOptionsMonitor<HttpClientFactoryOptions>>();
        return name is null || SettingsOf(options.Get(name)) > SettingsOf(options.Get("Sampan.Sagas.Unconfigured"))
            ? provider.GetRequiredService<IHttpClientFactory>()
            : throw new InvalidOperationException(
                $"The client of a step is \"{name}\"; it must be a name that AddHttpClient has configured.");
    }

    /// <summary>After a redirect, a POST can become a GET, whose success says nothing about the step.</summary>
    public static void FollowNoRedirects(HttpMessageHandler handler)
    {
        if (handler is SocketsHttpHandler { AllowAutoRedirect: true } sockets)
        {
            sockets.AllowAutoRedirect = false;
        }
        else if (handler is HttpClientHandler { AllowAutoRedirect: true } client)
        {
            client.AllowAutoRedirect = false;
        }
        else if (handler is DelegatingHandler { InnerHandler: { } inner })
        {
            FollowNoRedirects(inner);
        }
    }

    private static int SettingsOf(HttpClientFactoryOptions options) =>
        options.HttpClientActions.Count + options.HttpMessageHandlerBuilderActions.Count(action => action != Prepare);

    private static void Prepare(HttpMessageHandlerBuilder builder)
    {
        FollowNoRedirects(builder.PrimaryHandler);
        builder.AdditionalHandlers.Add(new SendTracker());
    }
}
