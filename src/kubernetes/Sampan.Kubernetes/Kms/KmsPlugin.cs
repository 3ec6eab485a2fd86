using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Sampan.Grpc;
using Sampan.Secrets;

namespace Sampan.Kubernetes.Kms;

/// <summary>The KMS v2 plug-in for one API server. It never calls Kubernetes, so it can start first.</summary>
internal sealed class KmsPlugin : IAsyncDisposable
{
    // A request has at most 1 KiB of ciphertext and 32 KiB of annotations.
    private static readonly GrpcServerOptions _limits = new() { ReceiveBytesMax = 64 * 1024 };

    private readonly EtcdConnection _connection;
    private readonly KeyFollower _keys;
    private readonly GrpcServiceDefinition _service;
    private readonly TaskCompletionSource _listening = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Creates a plug-in that is not running yet.</summary>
    public KmsPlugin(EtcdConnection connection, PrivateKey key)
    {
        _connection = connection;
        _keys = new KeyFollower(connection, key);
        _service = new KmsService(_keys).Build();
    }

    /// <summary>Returns the name under which a reader's plug-in registers as a service.</summary>
    public static string ServiceOf(string reader) => $"kms-{reader}";

    /// <summary>Returns why the plug-in cannot encrypt, or null. Any thread.</summary>
    public string? GetProblem() => _keys.Ring is { Current: null } ring ? ring.Problem
        : _listening.Task.IsCompleted ? null
        : "The plug-in is starting.";

    /// <summary>Returns the metrics in the text format of Prometheus. Any thread.</summary>
    public string GetMetrics() => KmsMetrics.Format(_keys.Ring, _service.CountCalls());

    /// <summary>Waits for the cluster, and then serves the socket until the token is canceled.</summary>
    /// <exception cref="SecretException">The socket cannot be used, or the key is not a reader's.</exception>
    /// <exception cref="EtcdException">The cluster refused the first request.</exception>
    public async Task RunAsync(string socketPath, ILoggerFactory logs, CancellationToken stop)
    {
        // A wrong path is reported at once, even if the cluster is unavailable.
        KmsSocket.Check(socketPath);
        try
        {
            var reader = await _keys.StartAsync(stop).ConfigureAwait(false);
            using var socket = KmsSocket.Listen(socketPath);
            var webs = new WebServers(logs);
            await using (webs.ConfigureAwait(false))
            {
                await webs.StartAsync(host => Configure(host, socket, socketPath), Answer, stop).ConfigureAwait(false);
                _listening.SetResult();
                Log.ServesKms(_connection.Logger, socketPath, reader);
                await using (ServiceRegistration.Start(_connection, ServiceOf(reader), stop).ConfigureAwait(false))
                {
                    await Task.Delay(Timeout.InfiniteTimeSpan, _connection.Time, stop).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // This is the normal way to stop.
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _keys.DisposeAsync();

    private static void Configure(IWebHostBuilder host, Socket socket, string path) => host
        .UseSockets(sockets => sockets.CreateBoundListenSocket = _ => socket)
        .ConfigureKestrel(kestrel =>
        {
            GrpcKestrel.Configure(kestrel, new GrpcKestrelOptions());
            kestrel.Listen(new UnixDomainSocketEndPoint(path), listen => listen.Protocols = HttpProtocols.Http2);
        });

    private void Answer(IApplicationBuilder web) => web.UseGrpc([_service], _limits, _connection.Time);
}
