using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Sampan.Grpc;
using Sampan.Server.Endpoints;
using Sampan.Server.Gateways.Consul;
using Sampan.Server.Options;
using Sampan.Server.Parts;

namespace Sampan.Server.Discovery;

/// <summary>
/// Lets clients of Consul use this store, at an address of their own. It is a client of the store's API, so all limits
/// of that API apply.
/// </summary>
internal sealed class ConsulPart : ServerPart, IDisposable
{
    private readonly IPEndPoint _endpoint;
    private readonly ILogger _logger;
    private readonly ConsulApi _api;
    private readonly ClientSockets _sockets = new();
    private readonly WebServers _web;

    /// <summary>Creates it for a store that has an address for clients of Consul.</summary>
    public ConsulPart(ServerOptions options, IPEndPoint endpoint, TimeProvider time, ILoggerFactory logs)
    {
        _endpoint = endpoint;
        _logger = logs.CreateLogger("sampan");
        _web = new WebServers(logs);
        var store = options.ClientEndpoints.First(client => !options.TlsClientEndpoints.Contains(client));
        _api = ConsulApi.Of(store, time, _logger);
    }

    /// <summary>Takes the address. Throws <see cref="ServerFailedException"/> if that fails.</summary>
    public override void Listen(ClientPortTls? tls) =>
        _sockets.Listen([_endpoint], "Consul client", ConsulAddress.Setting);

    /// <summary>Begins to answer.</summary>
    public override async Task StartAsync(CancellationToken cancellation)
    {
        await _web.StartAsync(
            _sockets.Take(_endpoint), ConsulApi.ConnectionsMax, web => web.Run(_api.AnswerAsync), cancellation)
            .ConfigureAwait(false);
        _api.Start();
        Log.ServesConsul(_logger, $"http://{_endpoint}");
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        // Queries that wait for a change end now. Their clients repeat them.
        await _web.DisposeAsync().ConfigureAwait(false);
        await _api.DisposeAsync().ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Dispose() => _sockets.Dispose();
}
