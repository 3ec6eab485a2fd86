using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Sampan.Hosting.Tests;

/// <summary>A web service with a store, as the quick start has it. The settings are those of a file.</summary>
internal sealed class TestHost : IAsyncDisposable
{
    private TestHost(WebApplication app) => App = app;

    public WebApplication App { get; }

    public Group<Counter> Counter => App.Services.GetRequiredService<Group<Counter>>();

    public SampanStore Store => App.Services.GetRequiredService<SampanStore>();

    public HttpClient Client => new() { BaseAddress = new Uri(App.Urls.First()) };

    public static TestHost Create(string folder, params (string Name, string? Value)[] settings) =>
        CreateIn(Environments.Development, folder, settings);

    public static TestHost CreateIn(string environment, string folder, params (string Name, string? Value)[] settings)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { EnvironmentName = environment });
        builder.Logging.ClearProviders();
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["urls"] = "http://127.0.0.1:0",
            ["Sampan:DataPath"] = folder,
            ["Sampan:ElectionTimeout"] = "300ms",
            ["Sampan:RequestTimeout"] = "1m",
        });
        builder.Configuration.AddInMemoryCollection(
            settings.Select(setting => KeyValuePair.Create($"Sampan:{setting.Name}", setting.Value)));
        builder.AddSampan().AddGroup<Counter>(1).Command<Counter.Add>("add").Command<Counter.Fail>("fail");
        builder.Services.AddHealthChecks().AddSampan("ready");
        var app = builder.Build();
        app.MapPost(
            "/{number}", (long number, Group<Counter> counter) => counter.ProposeAsync(new Counter.Add(number)));
        app.MapGet("/", (Group<Counter> counter) => counter.ReadAsync(state => state.Sum));
        return new TestHost(app);
    }

    public static async Task<TestHost> StartAsync(string folder, params (string Name, string? Value)[] settings)
    {
        var host = Create(folder, settings);
        await host.App.StartAsync();
        return host;
    }

    public async Task<long> PostAsync(long number)
    {
        using var client = Client;
        using var answer = await client.PostAsync($"/{number}", content: null);
        return long.Parse(await answer.Content.ReadAsStringAsync(), CultureInfo.InvariantCulture);
    }

    public async Task<HealthReportEntry> CheckAsync()
    {
        var report = await App.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return report.Entries["sampan"];
    }

    public async ValueTask DisposeAsync()
    {
        await App.StopAsync();
        await App.DisposeAsync();
    }
}
