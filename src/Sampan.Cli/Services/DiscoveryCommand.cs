using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Grpc;
using Sampan.Server.Gateways;
using Sampan.Server.Gateways.Consul;
using Sampan.Server.Gateways.Dns;
using Sampan.Server.Gateways.Registry;
using Sampan.Transport;

namespace Sampan.Cli.Services;

/// <summary><c>sampan discovery</c>: serves the registry of services by DNS and to Prometheus, for any etcd.</summary>
internal static class DiscoveryCommand
{
    private const string DnsFlag = "--listen-dns-address";
    private const string HttpFlag = "--listen-http-address";
    private const string ConsulFlag = "--listen-consul-address";

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForServices();
        var dns = ListenOption.Create(DnsFlag, "The address for DNS queries, over UDP and TCP.", 8600);
        var http = ListenOption.Create(HttpFlag, "The address for Prometheus HTTP service discovery.", 8601);
        var consul = ListenOption.Create(
            ConsulFlag, "The address for Consul clients, such as 127.0.0.1:8500. Off by default.", port: null);
        var command = new ExplainedCommand(
            "discovery",
            "Serves the registry to HAProxy, Prometheus, DNS and Consul clients.",
            $"""
            Answers DNS queries for NAME.{DnsServer.Domain} with the instances that accept
            requests. Prometheus finds the same instances at {PrometheusTargets.Path}.

            With {ConsulFlag}, Consul clients can register services, find services and store
            keys. The command works with any etcd v3 server, and runs until Ctrl-C or
            SIGTERM.

            A Sampan member can also serve these clients itself. In `sampan server --help`,
            see {DnsFlag} and {ConsulFlag}.

            Example:
              sampan discovery --endpoints http://10.0.0.1:2379
              dig @127.0.0.1 -p 8600 _http._tcp.orders.{DnsServer.Domain} SRV
            """)
        {
            dns, http, consul,
        };
        connection.AddTo(command);
        command.SetAction(async (parsed, stopping) =>
        {
            using var logs = Running.Logs(LogLevel.Information);
            var addresses = new Addresses(Of(parsed, dns), Of(parsed, http), parsed.GetValue(consul));
            return await connection.RunAsync(
                parsed,
                cluster => RunAsync(cluster, addresses, parsed.InvocationConfiguration, logs, stopping),
                logs.CreateLogger("sampan"));
        });
        return command;
    }

    private static async Task<int> RunAsync(
        ClusterAccess cluster,
        Addresses addresses,
        InvocationConfiguration console,
        ILoggerFactory logs,
        CancellationToken stopping)
    {
        var (time, logger) = (cluster.Time, logs.CreateLogger("sampan"));
        var registry = new RegistryFollower(
            new ClusterRegistry(cluster.Connection), cluster.Connection.Root, time, logger);
        var dns = new DnsServer(registry, addresses.Dns, time, logger);
        var targets = new PrometheusTargets(registry, time);
        var consul = new ConsulApi(cluster.Connection, time, logger);
        var webs = new WebServers(logs);
        await using (registry)
        await using (dns)
        await using (consul)
        await using (webs)
        {
            // The address that is used next, for an error.
            var (endpoint, flag) = (addresses.Dns, DnsFlag);
            try
            {
                dns.Listen();
                if (addresses.Consul is { } given)
                {
                    (endpoint, flag) = (given, ConsulFlag);
                    await webs.StartAsync(
                        ListenSocket.Bind(given),
                        ConsulApi.ConnectionsMax,
                        web => web.Run(consul.AnswerAsync),
                        stopping);
                    consul.Start();
                    Log.ServesConsul(logger, $"http://{given}");
                }

                (endpoint, flag) = (addresses.Http, HttpFlag);
                await webs.StartAsync(
                    ListenSocket.Bind(endpoint),
                    DnsServer.ConnectionsMax,
                    web => web.Map(PrometheusTargets.Path, branch => branch.Run(targets.AnswerAsync)),
                    stopping);
            }
            catch (SocketException exception)
            {
                return await ListenOption.FailAsync(console, endpoint, flag, exception);
            }
            catch (IOException exception)
            {
                return await ListenOption.FailAsync(console, endpoint, flag, exception);
            }

            dns.Start();
            Log.ServesTargets(logger, $"http://{endpoint}{PrometheusTargets.Path}");
            await Task.Delay(Timeout.InfiniteTimeSpan, time, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return 0;
        }
    }

    private static IPEndPoint Of(ParseResult parsed, Option<IPEndPoint> flag) =>
        parsed.GetValue(flag) ?? throw new InvalidOperationException($"{flag.Name} has a default value.");

    /// <summary>Where the command answers.</summary>
    private sealed record Addresses(IPEndPoint Dns, IPEndPoint Http, IPEndPoint? Consul);
}
