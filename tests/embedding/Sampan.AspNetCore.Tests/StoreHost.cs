using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.TestSupport;

namespace Sampan.AspNetCore.Tests;

/// <summary>A program that embeds a store and serves its groups on a port of the loopback address.</summary>
internal sealed class StoreHost : IAsyncDisposable
{
    private readonly WebApplication _app;
    private bool _isStopped;

    private StoreHost(WebApplication app) => _app = app;

    /// <summary>The limit of the store and its clients. A busy computer can exceed the default.</summary>
    public static TimeSpan RequestTimeout => TimeSpan.FromMinutes(1);

    /// <summary>The address for clients.</summary>
    public string Address => _app.Urls.Single();

    /// <summary>The services of the program.</summary>
    public IServiceProvider Services => _app.Services;

    /// <summary>Starts programs whose stores form one cluster. The first ones create the groups.</summary>
    public static async Task<StoreHost[]> StartAsync(string folder, int count, int founders)
    {
        var ports = Ports.Take(count);
        return await Task.WhenAll(Enumerable.Range(1, count).Select(store => StartAsync(
            folder,
            options =>
            {
                options.Store = (ulong)store;
                options.Founders = [.. Enumerable.Range(1, founders).Select(founder => (ulong)founder)];
                for (var i = 0; i < count; i++)
                {
                    options.Stores[(ulong)i + 1] = string.Create(
                        CultureInfo.InvariantCulture, $"127.0.0.1:{ports[i]}");
                }
            })));
    }

    /// <summary>Starts one program.</summary>
    public static async Task<StoreHost> StartAsync(
        string folder,
        Action<SampanOptions>? configure = null,
        Action<IServiceCollection>? services = null,
        Action<WebApplication>? endpoints = null,
        HttpProtocols protocols = HttpProtocols.Http2,
        Action<SampanGroups>? groups = null)
    {
        var builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { EnvironmentName = Environments.Development });
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(
            kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = protocols));
        var declared = builder.AddSampan(options =>
        {
            options.RequestTimeout = RequestTimeout;
            configure?.Invoke(options);
            options.DataPath = Path.Combine(folder, $"store-{options.Store}");
        }).AddGroup(1, Counter.NewCommands()).Groups.AddGroup(2, Counter.NewCommands()).Groups;
        groups?.Invoke(declared);
        builder.Services.AddGrpc();
        services?.Invoke(builder.Services);
        var app = builder.Build();
        if (endpoints is null)
        {
            app.MapSampan().AllowAnonymous();
        }
        else
        {
            endpoints(app);
        }

        await app.StartAsync();
        return new StoreHost(app);
    }

    /// <summary>Creates a client of this program.</summary>
    public SampanClient Connect() =>
        new(new SampanClientOptions { Addresses = [Address], RequestTimeout = RequestTimeout });

    /// <summary>Stops the program with its store. Can be called again.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_isStopped)
        {
            _isStopped = true;
            await _app.StopAsync();
            await _app.DisposeAsync();
        }
    }
}
