using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Sampan.Etcd.Users;
using Sampan.Server.Endpoints;
using Sampan.Server.Gateways;
using Sampan.Server.Gateways.Dns;
using Sampan.Server.Gateways.Registry;
using Sampan.Server.Options;
using Sampan.Server.Parts;
using Sampan.Server.Stores;

namespace Sampan.Server.Discovery;

/// <summary>
/// Lets programs without .NET packages follow the registry of services in this store: by DNS, if the settings have an
/// address for it, and by the HTTP discovery of Prometheus.
/// </summary>
internal sealed class DiscoveryPart : ServerPart, IAsyncDisposable
{
    private readonly ServerOptions _options;
    private readonly RegistryFollower _registry;
    private readonly PrometheusTargets _targets;
    private readonly HttpReaders _readers;
    private readonly DnsServer? _dns;

    /// <summary>Creates it for the registry of a store. It reads nothing until there is a request.</summary>
    public DiscoveryPart(MemberCore member, EtcdPart etcd, IRegistrySource source)
    {
        var (options, time, logger) = (_options = member.Options, member.Time, member.Logger);
        _readers = new HttpReaders(etcd.Options, etcd.Observers.Users, etcd.Audit, options.AreCertificatesUsers, time);
        _registry = new RegistryFollower(source, StoreRegistry.Root, time, logger);
        _targets = new PrometheusTargets(_registry, time) { Check = CheckAsync };
        _dns = options.DnsEndpoint is { } endpoint ? new DnsServer(_registry, endpoint, time, logger) : null;
    }

    /// <summary>Takes the address for DNS. Throws <see cref="ServerFailedException"/> if that fails.</summary>
    public override void Listen(ClientPortTls? tls)
    {
        try
        {
            _dns?.Listen();
        }
        catch (SocketException exception) when (_options.DnsEndpoint is { } endpoint)
        {
            throw new ServerFailedException(
                ListenFailures.Explain(exception, "DNS client", endpoint, DnsAddress.Setting), exception);
        }
    }

    /// <summary>Begins to answer DNS queries, if the settings have an address for them.</summary>
    public override Task StartAsync(CancellationToken cancellation)
    {
        _dns?.Start();
        return Task.CompletedTask;
    }

    /// <summary>Answers the requests of Prometheus, and passes others on.</summary>
    public override RequestDelegate Before(RequestDelegate next) => http =>
        string.Equals(http.Request.Path.Value, PrometheusTargets.Path, StringComparison.Ordinal)
            ? _targets.AnswerAsync(http)
            : next(http);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_dns is not null)
        {
            await _dns.DisposeAsync().ConfigureAwait(false);
        }

        await _registry.DisposeAsync().ConfigureAwait(false);
        _readers.Dispose();
    }

    private ValueTask<int> CheckAsync(HttpContext http) => _readers.CheckAsync(http, StoreRegistry.Services);
}
