using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Grpc.Serving;
using Sampan.Io;
using Sampan.Queue.Hosting;
using Sampan.Queue.Kafka.Connections;
using Sampan.Queue.Kafka.Requests;
using Sampan.Server.Endpoints;
using Sampan.Server.Logging;
using Sampan.Server.Options;

namespace Sampan.Server.Queue;

/// <summary>
/// The port for Kafka clients. It uses TLS if any client port does. It also accepts plain connections where a client
/// port does, so that clients can change to TLS one at a time. One caller listens, starts it once, and disposes it.
/// </summary>
internal sealed class StoreKafka : IDisposable
{
    private const int ConnectionsMax = 10_000;
    private const long BudgetBytesMax = 256 << 20;
    private const int MemoryShare = 16;

    // The first byte of a connection with TLS. As that of a request's size, it would be above the limit.
    private const byte TlsHandshake = 0x16;

    private static readonly TimeSpan _handshakeTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _acceptPause = TimeSpan.FromMilliseconds(100);

    private readonly ServerOptions _options;
    private readonly NamedListener[] _listeners;
    private readonly KafkaUsers _users;
    private readonly KafkaService _service;
    private readonly long _responsesBytesMax;
    private readonly ILogger _logger;
    private readonly RateLimitedLog _refusals;
    private readonly RateLimitedLog _failures;
    private readonly ClientSockets _sockets = new();
    private ClientPortTls? _tls;

    // For the log. If several threads write one at the same time, the log shows one of their texts.
    private string _lastRefusal = string.Empty;
    private string _lastFailure = string.Empty;

    /// <summary>Creates it for a store that has an address for Kafka clients.</summary>
    public StoreKafka(
        ServerOptions options,
        IPEndPoint endpoint,
        QueueStore queue,
        KafkaUsers users,
        long memoryBytes,
        ILogger logger)
    {
        (_options, _users, _logger) = (options, users, logger);
        _listeners = [new(string.Empty, endpoint, options.KafkaAdvertised), .. options.KafkaListeners];
        _refusals = new RateLimitedLog(queue.Time, count => Log.KafkaClientsRefused(logger, count, _lastRefusal));
        _failures = new RateLimitedLog(queue.Time, count => Log.KafkaRequestsFailed(logger, count, _lastFailure));
        var budgetBytes = _responsesBytesMax = Math.Min(BudgetBytesMax, memoryBytes / MemoryShare);
        var requests = KafkaRequests.Create(queue, budgetBytes, reason =>
        {
            _lastFailure = reason;
            _failures.Happened();
        });
        Metrics = new KafkaMetrics(queue.Time);
        _service = new KafkaService([.. requests.Select(users.Audit).Select(Metrics.Measure)], queue.Time, budgetBytes)
        {
            FindBatchLimit = topic => queue.Catalog.View.FindTopic(topic)?.BatchBytesMax,
        };
    }

    /// <summary>The counts of the requests.</summary>
    public KafkaMetrics Metrics { get; }

    /// <summary>Returns the use of the limits that all connections share.</summary>
    public LimitUse[] GetLimits() =>
    [
        UseOf("unread_bytes", _service.GetUnread(), _responsesBytesMax, "lower fetch.max.bytes of slow consumers"),
        UseOf("open_batches", _service.Orders.GetUse(), _service.Orders.EntriesMax, "restart the failing producer"),
    ];

    /// <summary>Takes the address. Throws <see cref="ServerFailedException"/> if that fails.</summary>
    public void Listen(ClientPortTls? clientTls)
    {
        _tls = _options.TlsClientEndpoints.Count > 0 ? clientTls : null;
        _sockets.Listen([.. _listeners.Select(one => one.Endpoint)], "Kafka client", QueueSettings.Listen);
    }

    /// <summary>Declares the jobs that answer clients, and that close all connections when the store stops.</summary>
    public StoreJob[] DeclareJobs(StoreHost host)
    {
        var addresses = string.Join(", ", _listeners.Select(one => one.Endpoint)) + (_tls is null ? null : " (TLS)");
        Log.ServesKafka(_logger, addresses);
        var diversion = new KafkaDiversion(host);
        return
        [
            StoreJob.Every(host.Disk.Interval, "send Kafka clients elsewhere", diversion.CheckAsync),
            .. _listeners.Select(port => new StoreJob(
                "answer Kafka clients", stopping => AcceptAsync(port, host, diversion, _tls, stopping))),
        ];
    }

    /// <inheritdoc/>
    public void Dispose() => _sockets.Dispose();

    private static LimitUse UseOf(string name, (long Used, string? Host) use, long max, string remedy) =>
        new(name, use.Used, max, use.Host is null ? null : $"the client at {use.Host}", remedy);

    private async Task AcceptAsync(
        NamedListener port, StoreHost host, KafkaDiversion diversion, ClientPortTls? tls, CancellationToken stopping)
    {
        var connectionsMax = (int)Math.Min(ConnectionsMax, ClientConnections.MaxOf(OpenFiles.GetLimit()) / 2);
        var connections = new List<Task>();
        using var listener = _sockets.Take(port.Endpoint);
        try
        {
            while (true)
            {
                try
                {
                    var socket = await listener.AcceptAsync(stopping).ConfigureAwait(false);
                    connections.RemoveAll(connection => connection.IsCompleted);
                    var refusal = diversion.TryAdd(socket, connectionsMax);
                    if (refusal is null)
                    {
                        connections.Add(ServeAsync(socket, port.Name, host, diversion, tls, stopping));
                        continue;
                    }

                    socket.Dispose();
                    Refuse("a new client", refusal);
                }
                catch (SocketException exception)
                {
                    // The client has already disconnected, or the process has no file descriptor left.
                    Refuse("a new client", exception.Message);
                    await Task.Delay(_acceptPause, _service.Time, stopping).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            listener.Close();
            await Task.WhenAll(connections).ConfigureAwait(false);
        }
    }

    private async Task ServeAsync(
        Socket socket,
        string listener,
        StoreHost host,
        KafkaDiversion diversion,
        ClientPortTls? tls,
        CancellationToken stopping)
    {
        // A client whose requests are always ready must not keep the loop from accepting others.
        await Task.Yield();
        using var owned = socket;
        var address = "a client";
        try
        {
            var remote = socket.RemoteEndPoint as IPEndPoint;
            address = AddressText.Plain($"{remote}");
            socket.NoDelay = true;
            using var plain = new NetworkStream(socket);
            using var limit = new CancellationTokenSource(_handshakeTime, _service.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
            var isPlain = tls is null || await IsAllowedPlainAsync(socket, either.Token).ConfigureAwait(false);
            using var secure = isPlain ? null : new SslStream(plain);
            if (tls is not null && secure is not null)
            {
                await secure.AuthenticateAsServerAsync(tls.OptionsFor(remote), either.Token).ConfigureAwait(false);
            }

            var name = _options.AreCertificatesUsers && secure?.RemoteCertificate is X509Certificate2 certificate
                ? ClientCertificate.NameOf(certificate)
                : null;
            var caller = _users.CreateCaller(address, name);
            if (await _service.ServeAsync((Stream?)secure ?? plain, caller, $"{remote?.Address}", listener, stopping)
                .ConfigureAwait(false) is { } reason)
            {
                Refuse(address, reason);
            }
        }
        catch (AuthenticationException exception)
        {
            Refuse(address, $"the port uses TLS, and the handshake failed: {exception.Message}");
        }
        catch (Exception exception) when (exception is IOException or SocketException or OperationCanceledException)
        {
            // The client has disconnected or is silent, or the store stops.
        }
        catch (InvariantViolationException exception)
        {
            host.Events.FailJob("answer Kafka clients", exception);
        }
        finally
        {
            diversion.Remove(socket);
        }
    }

    // A plain client port on loopback does not allow plain connections from the network.
    private async Task<bool> IsAllowedPlainAsync(Socket socket, CancellationToken cancellation)
    {
        var local = (socket.LocalEndPoint as IPEndPoint)?.Address.MapToIPv6();
        var first = new byte[1];
        return _options.ClientEndpoints.Except(_options.TlsClientEndpoints).Select(plain => plain.Address)
                .Any(one => one.Equals(IPAddress.Any) || one.Equals(IPAddress.IPv6Any) || one.MapToIPv6().Equals(local))
            && await socket.ReceiveAsync(first, SocketFlags.Peek, cancellation).ConfigureAwait(false) == 1
            && first[0] != TlsHandshake;
    }

    private void Refuse(string client, string reason)
    {
        _lastRefusal = $"{client}: {reason}";
        _refusals.Happened();
    }
}
