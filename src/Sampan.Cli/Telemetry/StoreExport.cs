using Microsoft.Extensions.Logging;
using OpenTelemetry;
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

    private readonly MeterProvider _metrics;
    private readonly TracerProvider _traces;

    private StoreExport()
    {
        _metrics = Sdk.CreateMeterProviderBuilder()
            .ConfigureResource(Describe)
            .AddMeter("Sampan.Server", "System.Runtime")
            .AddOtlpExporter()
            .Build();
        // Requests of clients that trace nothing have no spans: most are watches, keep-alives and health checks.
        _traces = Sdk.CreateTracerProviderBuilder()
            .ConfigureResource(Describe)
            .SetSampler(new ParentBasedSampler(new AlwaysOffSampler()))
            .AddAspNetCoreInstrumentation(options => options.EnrichWithHttpResponse = static (span, response) =>
                span.DisplayName = response.HttpContext.Request.Path.ToString().TrimStart('/'))
            .AddOtlpExporter()
            .Build();
    }

    private static bool IsRequested => !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(Variable));

    /// <summary>Exports the log, if this is requested.</summary>
    public static void AddLogs(ILoggingBuilder logging)
    {
        if (IsRequested)
        {
            logging.AddOpenTelemetry(options =>
            {
                var resource = ResourceBuilder.CreateDefault();
                Describe(resource);
                options.SetResourceBuilder(resource).AddOtlpExporter();
                options.IncludeFormattedMessage = true;
            });
        }
    }

    /// <summary>Exports metrics and traces until the result is disposed; null if this is not requested.</summary>
    public static StoreExport? Start() => IsRequested ? new StoreExport() : null;

    /// <inheritdoc/>
    public void Dispose()
    {
        _traces.Dispose();
        _metrics.Dispose();
    }

    // The variables override the name.
    private static void Describe(ResourceBuilder resource) =>
        resource.AddService("sampan").AddEnvironmentVariableDetector();
}
