using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Services.Tests;

/// <summary>One run of a program like that of the quick start.</summary>
internal sealed class ServiceProgram : IAsyncDisposable
{
    private readonly string _folder;

    private ServiceProgram(WebApplication application, EarlyTime time, LogLines lines, string folder) =>
        (Application, Time, Lines, _folder) = (application, time, lines, folder);

    public WebApplication Application { get; }

    /// <summary>Where the web server listens.</summary>
    public Uri Address => new(Application.Urls.First());

    /// <summary>The clock of the registration and of repeated requests.</summary>
    public EarlyTime Time { get; }

    public LogLines Lines { get; }

    /// <summary>The value of <c>Greeting</c>.</summary>
    public string? Greeting => Application.Configuration["Greeting"];

    /// <summary>Starts a program that answers each request with its own port, or in another way.</summary>
    public static Task<ServiceProgram> StartAsync(
        string cluster,
        string service,
        Action<WebApplicationBuilder>? before = null,
        RequestDelegate? answer = null,
        params string[] settings) => StartAsync(cluster, service, (before, null), answer, settings);

    /// <summary>Starts a program that also adds services after <c>AddSampanServices</c>.</summary>
    public static async Task<ServiceProgram> StartAsync(
        string cluster,
        string service,
        (Action<WebApplicationBuilder>? Before, Action<WebApplicationBuilder>? After) add,
        RequestDelegate? answer,
        string[] settings)
    {
        var (time, lines) = (new EarlyTime(), new LogLines());
        var folder = Directory.CreateTempSubdirectory("sampan-services-").FullName;
        var builder = WebApplication.CreateSlimBuilder(
        [
            $"--SampanServices:Endpoints:0={cluster}",
            $"--SampanServices:LastGoodFile={Path.Combine(folder, "last-good.json")}",
            .. settings,
        ]);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders().AddProvider(lines);
        builder.Services.AddSingleton<TimeProvider>(time);
        add.Before?.Invoke(builder);
        builder.AddSampanServices(service);
        add.After?.Invoke(builder);
        var application = builder.Build();
        application.MapHealthChecks("/health");
        application.Map(
            "{*path}", answer ?? (context => context.Response.WriteAsync($"{context.Connection.LocalPort}")));
        await application.StartAsync();
        return new ServiceProgram(application, time, lines, folder);
    }

    /// <summary>Returns a client of another service.</summary>
    public HttpClient ClientOf(string service)
    {
        var http = Application.Services.GetRequiredService<IHttpClientFactory>().CreateClient();
        http.BaseAddress = new Uri($"http://{service}");
        return http;
    }

    /// <summary>Waits until requests of this program go to this number of instances.</summary>
    public Task UntilFoundAsync(string service, int instances) =>
        UntilAddressesAsync(service, addresses => addresses.Count == instances);

    /// <summary>Waits until requests of this program go only to this address.</summary>
    public Task UntilFoundAsync(string service, Uri address) =>
        UntilAddressesAsync(service, addresses => addresses.SequenceEqual([address]));

    /// <summary>Waits until the configuration has this greeting.</summary>
    public async Task UntilGreetingAsync(string greeting)
    {
        while (true)
        {
            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var registration = ((IConfiguration)Application.Configuration).GetReloadToken()
                .RegisterChangeCallback(_ => changed.TrySetResult(), null);
            if (Greeting == greeting)
            {
                return;
            }

            await changed.Task;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Application.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task UntilAddressesAsync(string service, Func<List<Uri>, bool> isExpected)
    {
        var resolver = Application.Services.GetRequiredService<ServiceEndpointResolver>();
        while (true)
        {
            var found = await resolver.GetEndpointsAsync($"http://{service}", default);
            var endpoints = found.Endpoints.Select(endpoint => endpoint.EndPoint).OfType<UriEndPoint>();
            if (isExpected([.. endpoints.Select(endpoint => endpoint.Uri)]))
            {
                return;
            }

            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var registration = found.ChangeToken.RegisterChangeCallback(_ => changed.TrySetResult(), null);
            await changed.Task;
        }
    }
}
