using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Sampan.Cli.Telemetry;

/// <summary>
/// Exports the logs, metrics and traces of a store by OTLP, if a variable of OpenTelemetry names a receiver. The other
/// variables of OpenTelemetry apply, too.
/// </summary>
internal sealed class StoreExport : IDisposable
{
    private const int HttpPort = 4318;

    private readonly MeterProvider? _metrics;
    private readonly TracerProvider? _traces;

    private StoreExport(MeterProvider? metrics, TracerProvider? traces)
    {
        _metrics = metrics;
        _traces = traces;
    }

    /// <summary>Exports the log, if this is requested.</summary>
    public static void AddLogs(ILoggingBuilder logging, string member)
    {
        if (FindVariables(OtlpVariables.Logs) is { } variables)
        {
            logging.Services.AddSingleton(variables.Merge());
            logging.AddOpenTelemetry(options =>
            {
                var resource = ResourceBuilder.CreateDefault();
                Describe(resource, member);
                options.SetResourceBuilder(resource).AddOtlpExporter(exporter => Configure(exporter, variables));
                options.IncludeFormattedMessage = true;
            });
        }
    }

    /// <summary>Exports the requested ones of metrics and traces until the result is disposed.</summary>
    public static StoreExport Start(string member, ILogger logger) => new(
        FindVariables(OtlpVariables.Metrics) is { } metrics ? ExportMetrics(metrics, member, logger) : null,
        FindVariables(OtlpVariables.Traces) is { } traces ? ExportTraces(traces, member) : null);

    /// <inheritdoc/>
    public void Dispose()
    {
        _traces?.Dispose();
        _metrics?.Dispose();
    }

    private static OtlpVariables? FindVariables(string signal)
    {
        var variables = new OtlpVariables(new ConfigurationBuilder().AddEnvironmentVariables().Build(), signal);
        return variables.HasEndpoint ? variables : null;
    }

    private static MeterProvider ExportMetrics(OtlpVariables variables, string member, ILogger logger) =>
        Sdk.CreateMeterProviderBuilder()
            .ConfigureServices(services => services.AddSingleton(variables.Merge()))
            .ConfigureResource(resource => Describe(resource, member))
            .AddMeter("Sampan.Server", "System.Runtime")
            .AddOtlpExporter(options =>
            {
                Configure(options, variables);
                var create = options.HttpClientFactory;
                options.HttpClientFactory = () => new HttpClient(new ExportFailures(create(), logger));
            })
            .Build();

    // Requests of clients that trace nothing have no spans: most are watches, keep-alives and health checks.
    private static TracerProvider ExportTraces(OtlpVariables variables, string member) =>
        Sdk.CreateTracerProviderBuilder()
            .ConfigureServices(services => services.AddSingleton(variables.Merge()))
            .ConfigureResource(resource => Describe(resource, member))
            .SetSampler(new ParentBasedSampler(new AlwaysOffSampler()))
            .AddAspNetCoreInstrumentation(options => options.EnrichWithHttpResponse = static (span, response) =>
                span.DisplayName = response.HttpContext.Request.Path.ToString().TrimStart('/'))
            .AddOtlpExporter(options => Configure(options, variables))
            .Build();

    // The variables override these attributes.
    private static void Describe(ResourceBuilder resource, string member) => resource
        .AddService("sampan", serviceInstanceId: member)
        .AddAttributes([new("host.name", Environment.MachineName)])
        .AddEnvironmentVariableDetector();

    // The library's default is gRPC, even on the port for HTTP.
    private static void Configure(OtlpExporterOptions options, OtlpVariables variables)
    {
        variables.AssignEndpoint(options);
        if (options.Endpoint.Port == HttpPort && variables.Find("PROTOCOL") is null)
        {
            options.Protocol = OtlpExportProtocol.HttpProtobuf;
        }
    }
}
