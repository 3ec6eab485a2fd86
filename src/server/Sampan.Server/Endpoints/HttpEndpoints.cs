using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Sampan.Etcd;
using Sampan.Grpc;

namespace Sampan.Server.Endpoints;

/// <summary>The plain HTTP endpoints of the client port and of the metrics port: health, version, metrics.</summary>
internal sealed class HttpEndpoints
{
    private const string PlainText = "text/plain; charset=utf-8";

    private static readonly string _versionText =
        $"{{\"etcdserver\":\"{EtcdServiceOptions.EtcdVersion}\",\"etcdcluster\":\"{EtcdServiceOptions.EtcdVersion}\","
        + $"\"sampan\":\"{ProductVersion.Text}\"}}";

    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(1);

    private readonly ServerMetrics _metrics;
    private readonly StoreHealth _health;
    private readonly HealthChecks _checks;
    private readonly ClusterEndpoints _cluster;

    /// <summary>Creates the endpoints of this store.</summary>
    public HttpEndpoints(ServerMetrics metrics, StoreHealth health, ClusterEndpoints cluster, TimeSpan requestTimeout)
    {
        _metrics = metrics;
        _health = health;
        _cluster = cluster;
        _checks = new HealthChecks(health, cluster, requestTimeout);
    }

    /// <summary>Answers a request that is not a call of a method.</summary>
    /// <param name="http">The request.</param>
    /// <param name="rights">Decides who sees names; null for a port at which every caller does.</param>
    public Task AnswerAsync(HttpContext http, NameRights? rights)
    {
        var path = http.Request.Path.Value ?? string.Empty;
        var isCheck = _checks.Has(path);
        if (!isCheck && path is not ("/health" or "/version" or "/metrics" or "/problems" or "/safe-to-stop"))
        {
            // etcd's JSON gateway has another text than the rest of its port.
            var text = path.StartsWith("/v3", StringComparison.Ordinal) ? "Not Found\n" : "404 page not found\n";
            return WriteAsync(http, StatusCodes.Status404NotFound, PlainText, text);
        }

        if (!HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method))
        {
            http.Response.Headers.Allow = HttpMethods.Get;
            return WriteAsync(http, StatusCodes.Status405MethodNotAllowed, PlainText, "Method Not Allowed\n");
        }

        return path switch
        {
            "/health" => AnswerHealthAsync(http),
            "/metrics" => AnswerMetricsAsync(http, rights),
            "/problems" => AnswerProblemsAsync(http, rights),
            "/safe-to-stop" => AnswerStopAsync(http),
            "/version" => WriteAsync(http, StatusCodes.Status200OK, "application/json", _versionText),
            _ => AnswerChecksAsync(http, path),
        };
    }

    private async Task AnswerMetricsAsync(HttpContext http, NameRights? rights)
    {
        var hidden = rights is null ? null : await rights.FindHiddenAsync(http).ConfigureAwait(false);
        var text = new MetricsText { HideName = hidden is null ? null : hidden.Of };
        await _metrics.WriteAsync(text, http.RequestAborted).ConfigureAwait(false);
        await WriteAsync(http, StatusCodes.Status200OK, "text/plain; version=0.0.4; charset=utf-8", text.ToString())
            .ConfigureAwait(false);
    }

    private async Task AnswerProblemsAsync(HttpContext http, NameRights? rights)
    {
        var hidden = rights is null ? null : await rights.FindHiddenAsync(http).ConfigureAwait(false);
        var json = await _cluster.ReadProblemsAsync(hidden, http.RequestAborted).ConfigureAwait(false);
        await WriteAsync(http, StatusCodes.Status200OK, "application/json", json).ConfigureAwait(false);
    }

    private async Task AnswerStopAsync(HttpContext http)
    {
        var query = http.Request.Query;
        var (status, text) = await _cluster.CheckStopAsync(query["member"], query["exclude"], http.RequestAborted)
            .ConfigureAwait(false);
        await WriteAsync(http, status, PlainText, $"{text}\n").ConfigureAwait(false);
    }

    private async Task AnswerHealthAsync(HttpContext http)
    {
        var query = http.Request.Query;
        var reason = await _health.ProblemAsync(
            isSerializable: string.Equals(query["serializable"], "true", StringComparison.Ordinal),
            isQuotaExcluded: query["exclude"].Contains("NOSPACE", StringComparer.Ordinal),
            _timeLimit,
            http.RequestAborted).ConfigureAwait(false);
        var isHealthy = reason.Length == 0;
        _metrics.CountHealth(isHealthy);
        await WriteAsync(
            http,
            isHealthy ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable,
            "application/json",
            $"{{\"health\":\"{(isHealthy ? "true" : "false")}\",\"reason\":\"{JsonEncodedText.Encode(reason)}\"}}")
            .ConfigureAwait(false);
    }

    private async Task AnswerChecksAsync(HttpContext http, string path)
    {
        var (status, text) = await _checks.RunAsync(path, http.Request.Query, http.RequestAborted)
            .ConfigureAwait(false);
        await WriteAsync(http, status, PlainText, text).ConfigureAwait(false);
    }

    private static async Task WriteAsync(HttpContext http, int status, string type, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        http.Response.StatusCode = status;
        http.Response.ContentType = type;
        http.Response.ContentLength = bytes.Length;
        if (!HttpMethods.IsHead(http.Request.Method))
        {
            await http.Response.Body.WriteAsync(bytes, http.RequestAborted).ConfigureAwait(false);
        }
    }
}
