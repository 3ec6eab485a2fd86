using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Sampan.Server.Gateways.Registry;
using Sampan.Transport;

namespace Sampan.Server.Gateways.Dns;

/// <summary>
/// Answers DNS queries for the names of services, by UDP and TCP. One caller listens, starts it and disposes it, in
/// this order.
/// </summary>
internal sealed class DnsServer : IAsyncDisposable
{
    /// <summary>The domain with the names of all services.</summary>
    public const string Domain = DnsZone.Name;

    /// <summary>The largest number of connections by TCP. Further clients wait.</summary>
    public const int ConnectionsMax = 128;

    /// <summary>The largest query. The longest name needs 300 bytes, and extensions need few.</summary>
    internal const int QueryBytesMax = 4096;

    private const int Backlog = 128;

    // An error of a socket that occurs again and again must not use a whole processor.
    private static readonly TimeSpan _errorDelay = TimeSpan.FromMilliseconds(10);

    private readonly RegistryFollower _registry;
    private readonly IPEndPoint _endpoint;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly DnsDatagrams _datagrams;
    private readonly DnsConnections _connections;
    private readonly CancellationTokenSource _stop = new();
    private Socket? _udp;
    private Socket? _tcp;
    private Task _serving = Task.CompletedTask;

    /// <summary>Creates a server for an address, which does not listen yet.</summary>
    public DnsServer(RegistryFollower registry, IPEndPoint endpoint, TimeProvider time, ILogger logger)
    {
        (_registry, _endpoint, _time, _logger) = (registry, endpoint, time, logger);
        var responder = new DnsResponder(new DnsZone(registry));
        _datagrams = new DnsDatagrams(responder, time, logger);
        _connections = new DnsConnections(responder, time, logger);
    }

    /// <summary>
    /// Takes the address, so that no other process can use it. Throws a <see cref="SocketException"/> if that fails.
    /// </summary>
    public void Listen()
    {
        _udp = ListenSocket.Bind(_endpoint, SocketType.Dgram);
        _tcp = ListenSocket.Bind(_endpoint);
        _tcp.Listen(Backlog);
    }

    /// <summary>Begins to answer.</summary>
    public void Start()
    {
        if (_udp is null || _tcp is null)
        {
            throw new InvalidOperationException("The server does not listen.");
        }

        _registry.Start();
        _serving = Task.WhenAll(_datagrams.ServeAsync(_udp, _stop.Token), _connections.ServeAsync(_tcp, _stop.Token));
        Log.Listening(_logger, Domain, _endpoint);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _serving.ConfigureAwait(false);
        _udp?.Dispose();
        _tcp?.Dispose();
        _connections.Dispose();
        _stop.Dispose();
    }

    /// <summary>Waits after an error of a socket.</summary>
    internal static async Task PauseAsync(TimeProvider time, CancellationToken stop) =>
        await Task.Delay(_errorDelay, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
