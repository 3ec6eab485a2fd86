using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Sampan.Grpc;

/// <summary>The web servers of a command, each at an address of its own. They end with this object.</summary>
internal sealed class WebServers(ILoggerFactory logs) : IAsyncDisposable
{
    private readonly List<WebApplication> _started = [];

    /// <summary>Starts a server.</summary>
    /// <param name="socket">Its bound socket, which the server closes.</param>
    /// <param name="connectionsMax">Further clients wait.</param>
    /// <param name="configure">Decides what answers the requests.</param>
    /// <param name="cancellation">Ends the start.</param>
    public Task StartAsync(
        Socket socket,
        int connectionsMax,
        Action<IApplicationBuilder> configure,
        CancellationToken cancellation) => StartAsync(
        host => Listen(
            host.UseSockets(sockets => sockets.CreateBoundListenSocket = _ => socket),
            socket.LocalEndPoint ?? throw new ArgumentException("It is not bound.", nameof(socket)),
            connectionsMax),
        configure,
        cancellation);

    /// <summary>Starts a server at an address.</summary>
    /// <exception cref="IOException">The address cannot be used.</exception>
    public Task StartAsync(
        IPEndPoint endpoint,
        int connectionsMax,
        Action<IApplicationBuilder> configure,
        CancellationToken cancellation) =>
        StartAsync(host => Listen(host, endpoint, connectionsMax), configure, cancellation);

    /// <summary>Starts a server whose address and limits the caller configures.</summary>
    /// <exception cref="IOException">The address cannot be used.</exception>
    public async Task StartAsync(
        Action<IWebHostBuilder> listen, Action<IApplicationBuilder> configure, CancellationToken cancellation)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(logs);
        builder.Services.AddSingleton<IHostLifetime, SignalsOfProgram>();
        listen(builder.WebHost.UseKestrelCore());
        var web = builder.Build();
        _started.Add(web);
        configure(web);
        await web.StartAsync(cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var web in _started)
        {
            await web.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static void Listen(IWebHostBuilder host, EndPoint endpoint, int connectionsMax) =>
        host.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = connectionsMax;
            kestrel.Listen(endpoint);
        });

    /// <summary>The program handles signals itself.</summary>
    private sealed class SignalsOfProgram : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
