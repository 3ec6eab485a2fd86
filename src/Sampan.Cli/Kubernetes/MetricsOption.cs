using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Sampan.Cli.Services;
using Sampan.Grpc;
using Sampan.Transport;

namespace Sampan.Cli.Kubernetes;

/// <summary>The option that lets a command serve <c>/metrics</c>, <c>/readyz</c> and <c>/livez</c>.</summary>
internal sealed class MetricsOption
{
    private const int ConnectionsMax = 100;

    /// <summary>The option, which the caller adds to its command.</summary>
    public Option<IPEndPoint> Option { get; } = ListenOption.Create(
        "--listen-metrics-address", "The address for /metrics, /readyz and /livez. Off by default.", port: null);

    /// <summary>Runs a command, and meanwhile serves its metrics if the option is given.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="logs">The log.</param>
    /// <param name="metrics">Returns the metrics in the text format of Prometheus. Any thread.</param>
    /// <param name="problem">Returns why the command is not ready, or null. Any thread.</param>
    /// <param name="run">The command, which returns the exit code.</param>
    public async Task<int> ServeAsync(
        ParseResult parsed, ILoggerFactory logs, Func<string> metrics, Func<string?> problem, Func<Task<int>> run)
    {
        if (parsed.GetValue(Option) is not { } address)
        {
            return await run();
        }

        var (console, logger) = (parsed.InvocationConfiguration, logs.CreateLogger("sampan"));
        var webs = new WebServers(logs);
        await using (webs)
        {
            try
            {
                await webs.StartAsync(
                    ListenSocket.Bind(address),
                    ConnectionsMax,
                    web => web.Run(http => AnswerAsync(http, metrics, problem)),
                    CancellationToken.None);
            }
            catch (SocketException exception)
            {
                return await ListenOption.FailAsync(console, address, Option.Name, exception);
            }
            catch (IOException exception)
            {
                return await ListenOption.FailAsync(console, address, Option.Name, exception);
            }

            Log.ServesTargets(logger, $"http://{address}/metrics");
            return await run();
        }
    }

    private static Task AnswerAsync(HttpContext http, Func<string> metrics, Func<string?> problem)
    {
        (http.Response.StatusCode, var text) = http.Request.Path.Value switch
        {
            "/metrics" => (StatusCodes.Status200OK, metrics()),
            "/readyz" when problem() is { } reason => (StatusCodes.Status503ServiceUnavailable, $"{reason}\n"),
            "/readyz" or "/livez" => (StatusCodes.Status200OK, "ok\n"),
            _ => (StatusCodes.Status404NotFound, "The paths are /metrics, /readyz and /livez.\n"),
        };
        http.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        return http.Response.WriteAsync(text, http.RequestAborted);
    }
}
