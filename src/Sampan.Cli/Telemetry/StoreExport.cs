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
    private const string Variable = "OTEL_EXPORTER_OTLP_ENDPOINT";
    private const int HttpPort = 4318;

    private readonly MeterProvider _metrics;
    private readonly TracerProvider _traces;

    private StoreExport(string member, ILogger logger)
    {
        _metrics = Sdk.CreateMeterProviderBuilder()
            .ConfigureResource(resource => Describe(resource, member))
            .AddMeter("Sampan.Server", "System.Runtime")
            .AddOtlpExporter(options =>
            {
                Configure(options);
                var create = options.HttpClientFactory;
                options.HttpClientFactory = () => new HttpClient(new ExportFailures(create(), logger));
            })
            .Build();
        // Requests of clients that trace nothing have no spans: most are watches, keep-alives and health checks.
        _traces = Sdk.CreateTracerProviderBuilder()
            .ConfigureResource(resource => Describe(resource, member))
            .SetSampler(new ParentBasedSampler(new AlwaysOffSampler()))
            .AddAspNetCoreInstrumentation(options => options.EnrichWithHttpResponse = static (span, response) =>
                span.DisplayName = response.HttpContext.Request.Path.ToString().TrimStart('/'))
            .AddOtlpExporter(Configure)
            .Build();
    }

    private static bool IsRequested => !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(Variable));

    /// <summary>Exports the log, if this is requested.</summary>
    public static void AddLogs(ILoggingBuilder logging, string member)
    {
        if (IsRequested)
        {
            logging.AddOpenTelemetry(options =>
            {
                var resource = ResourceBuilder.CreateDefault();
                Describe(resource, member);
                options.SetResourceBuilder(resource).AddOtlpExporter(Configure);
                options.IncludeFormattedMessage = true;
            });
        }
    }

    /// <summary>Exports metrics and traces until the result is disposed; null if this is not requested.</summary>
    public static StoreExport? Start(string member, ILogger logger) => IsRequested ? new(member, logger) : null;

    /// <inheritdoc/>
    public void Dispose()
    {
        _traces.Dispose();
        _metrics.Dispose();
    }

    // The variables override these attributes.
    private static void Describe(ResourceBuilder resource, string member) => resource
        .AddService("sampan", serviceInstanceId: member)
        .AddAttributes([new("host.name", Environment.MachineName)])
        .AddEnvironmentVariableDetector();

    // The library's default is gRPC, even on the port for HTTP.
    private static void Configure(OtlpExporterOptions options)
    {
        if (options.Endpoint.Port == HttpPort
            && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("OTEL_EXPORTER_OTLP_PROTOCOL")))
        {
            options.Protocol = OtlpExportProtocol.HttpProtobuf;
        }
    }
}
