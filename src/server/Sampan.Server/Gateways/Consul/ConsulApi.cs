using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Sampan.Connections;
using Sampan.Registry;
using Sampan.Server.Gateways.Consul.KeyValues;
using Sampan.Server.Gateways.Consul.Probes;
using Sampan.Server.Gateways.Consul.Queries;
using Sampan.Server.Gateways.Consul.Services;
using Sampan.Server.Gateways.Consul.Sessions;

namespace Sampan.Server.Gateways.Consul;

/// <summary>
/// Answers requests of Consul's clients from the keys of a cluster with the etcd v3 API. Any thread.
/// </summary>
internal sealed class ConsulApi : IAsyncDisposable
{
    /// <summary>
    /// The largest number of connections. A query that waits for a change keeps its connection for minutes.
    /// </summary>
    public const int ConnectionsMax = 4_096;

    private const string TooLarge = "etcdserver: request is too large";

    private readonly BlockingQueries _queries;
    private readonly SessionStore _sessions;

    // A connection that ends with this object.
    private EtcdConnection? _own;
    private readonly ProbeClient _probes;
    private readonly ProbeRunner _runner;
    private readonly IReadOnlyList<ConsulRoute> _routes;
    private readonly CancellationTokenSource _stop = new();
    private readonly BackgroundLoops _loops;

    /// <summary>Creates it for the keys of a cluster.</summary>
    public ConsulApi(EtcdConnection connection, TimeProvider time, ILogger logger)
    {
        var keys = new ConsulKeys(connection.Root);
        _queries = new BlockingQueries(
            connection, [.. Catalog.PrefixesOf(connection.Root), keys.Values, keys.Sessions], time);
        _sessions = new SessionStore(connection);
        var services = new ServiceStore(connection);
        var catalog = new Catalog(connection, services);
        _loops = new BackgroundLoops(time, logger);
        _probes = new ProbeClient(time);
        _runner = new ProbeRunner(
            connection, services, new FailedServices(catalog, services, time), _probes, time, logger);
        var clients = new ClientAddresses(connection);
        _routes =
        [
            .. new ServerRoutes(connection, clients).All,
            .. new AgentRoutes(services, catalog, clients, new RegistryEditor(connection), time).All,
            .. new CatalogRoutes(catalog, _queries).All,
            .. new KeyValueRoutes(new ConsulKeyStore(connection, _sessions), _sessions.Range, _queries).All,
            .. new SessionRoutes(_sessions, clients, _queries).All,
        ];
    }

    /// <summary>Creates it for the keys of a store, with a connection of its own.</summary>
    /// <param name="store">Where the store listens for clients, without TLS.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">The log.</param>
    public static ConsulApi Of(IPEndPoint store, TimeProvider time, ILogger logger)
    {
        var host = store.Address.Equals(IPAddress.Any) ? IPAddress.Loopback
            : store.Address.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback
            : store.Address;
        var options = new EtcdClientOptions { Endpoints = [$"http://{new IPEndPoint(host, store.Port)}"] };
        var connection = new EtcdConnection(options with { LearnsMembers = false }, time, logger);
        return new ConsulApi(connection, time, logger) { _own = connection };
    }

    /// <summary>Begins to check the services that do not report their state themselves.</summary>
    public void Start() => _ = _loops.Start("checks of Consul's clients", _runner.RunAsync);

    /// <summary>Answers a request.</summary>
    public async Task AnswerAsync(HttpContext http)
    {
        try
        {
            await WriteAsync(http, await FindAnswerAsync(http).ConfigureAwait(false)).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The client has left, or the server stops.
            http.Abort();
        }
        catch (IOException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client has left before it had sent the whole request.
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _loops.DisposeAsync().ConfigureAwait(false);
        _probes.Dispose();
        _stop.Dispose();
        await _queries.DisposeAsync().ConfigureAwait(false);
        await _sessions.DisposeAsync().ConfigureAwait(false);
        _own?.Dispose();
    }

    private async Task<ConsulResponse> FindAnswerAsync(HttpContext http)
    {
        try
        {
            return await RouteAsync(http).ConfigureAwait(false);
        }
        catch (ConsulException exception)
        {
            return ConsulResponse.Text(exception.Status, exception.Message);
        }
        catch (EtcdException exception) when (exception.IsRetryable)
        {
            // Clients keep what they know, and ask again.
            return ConsulResponse.Text(
                StatusCodes.Status500InternalServerError, $"No cluster leader: {exception.Message}");
        }
        catch (EtcdException exception) when (exception.Message is TooLarge)
        {
            return ConsulResponse.Text(
                StatusCodes.Status413PayloadTooLarge, "The request is larger than the cluster's --max-request-bytes.");
        }
        catch (EtcdException exception)
        {
            var isRefused = exception.Code is StatusCode.PermissionDenied or StatusCode.Unauthenticated
                or StatusCode.InvalidArgument;
            return ConsulResponse.Text(
                isRefused ? StatusCodes.Status403Forbidden : StatusCodes.Status500InternalServerError,
                $"{(isRefused ? "Permission denied" : "The cluster refused the request")}: {exception.Message}");
        }
    }

    private async Task<ConsulResponse> RouteAsync(HttpContext http)
    {
        if (WebPages.FindRefusal(http) is { } refusal)
        {
            throw new ConsulException(StatusCodes.Status403Forbidden, $"Permission denied: {refusal}");
        }

        var request = ConsulRequest.Of(http);
        var routes = request is null ? [] : _routes.Where(route => route.Has(request.Path)).ToList();
        if (request is null || routes.Count == 0)
        {
            // The .NET client takes 404 for an empty result, so a program would continue as if the request had
            // succeeded.
            throw new ConsulException(
                request is null ? StatusCodes.Status404NotFound : StatusCodes.Status501NotImplemented,
                $"{http.Request.Path} is not a part of Consul's API that Sampan has.");
        }

        var methods = string.Join(' ', routes.Select(route => route.Methods));
        if (routes.Find(route => route.Methods.Split(' ').Contains(request.Method, StringComparer.Ordinal))
            is not { } found)
        {
            http.Response.Headers.Allow = methods.Replace(" ", ", ", StringComparison.Ordinal);
            throw new ConsulException(
                StatusCodes.Status405MethodNotAllowed, $"The method is {request.Method}; it must be one of {methods}.");
        }

        request.Check(ConsulCatalogJson.Datacenter, found);

        // A change has several steps, so it continues if the client leaves.
        return await found.AnswerAsync(request.In(found), _stop.Token).ConfigureAwait(false);
    }

    private static async Task WriteAsync(HttpContext http, ConsulResponse response)
    {
        http.Response.StatusCode = response.Status;
        http.Response.ContentType = response.ContentType;
        http.Response.ContentLength = response.Body.Length;
        if (response.Index > 0)
        {
            http.Response.Headers["X-Consul-Index"] = $"{response.Index}";
            http.Response.Headers["X-Consul-KnownLeader"] = "true";
            http.Response.Headers["X-Consul-LastContact"] = "0";
        }

        await http.Response.Body.WriteAsync(response.Body, http.RequestAborted).ConfigureAwait(false);
    }
}
