using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Sampan.Following;
using Sampan.Registry;

namespace Sampan.Telemetry;

/// <summary>
/// Adds the standard sources and OTLP exporters to the host's providers, if the configuration names an endpoint and the
/// application has no OTLP exporter of its own.
/// </summary>
/// <remarks>
/// It creates the exporters itself. <c>AddOtlpExporter</c> cannot be undone by the time that the application's calls
/// are known, and makes a later <c>UseOtlpExporter</c> throw.
/// </remarks>
internal sealed class DefaultExport(string service, IServiceCollection registered, IServiceProvider provider)
    : IPostConfigureOptions<OtlpExporterOptions>
{
    // The name of the spans and metrics of a store in the application's process.
    private const string Store = "Sampan";

    private readonly IConfiguration _configuration = provider.GetRequiredService<IConfiguration>();
    private readonly string _application = provider.GetRequiredService<IHostEnvironment>().ApplicationName;

    // A provider that the application has built outside the host runs no configuration, and gets no exporter.
    private bool _exportsTraces;
    private bool _exportsLogs;

    /// <summary>Whether a request gets a span. Load balancers check the health every few seconds.</summary>
    public static bool IsTraced(HttpContext context) =>
        !context.Request.Path.StartsWithSegments("/health", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether it exports a signal. Each way to add an OTLP exporter registers this factory.</summary>
    public bool Exports(string signal) => new OtlpVariables(_configuration, signal).HasEndpoint
        && !registered.Any(one => one.ServiceType == typeof(IOptionsFactory<OtlpExporterOptions>));

    /// <summary>Adds the sources of traces.</summary>
    public void Configure(TracerProviderBuilder tracing)
    {
        _exportsTraces = Exports(OtlpVariables.Traces);
        if (_exportsTraces)
        {
            tracing.ConfigureResource(Describe)
                .AddSource(Store, "System.Net.Http", "Quartz", "Npgsql", _application, $"{_application}.*");
        }
    }

    /// <summary>Adds the meters and their exporter.</summary>
    public void Configure(MeterProviderBuilder metrics)
    {
        if (!Exports(OtlpVariables.Metrics))
        {
            return;
        }

        var reading = Read<MetricReaderOptions>(_configuration);
        var periods = reading.PeriodicExportingMetricReaderOptions;
        var reader = new PeriodicExportingMetricReader(
            new OtlpMetricExporter(OptionsOf(OtlpVariables.Metrics)),
            periods.ExportIntervalMilliseconds ?? 60_000,
            periods.ExportTimeoutMilliseconds ?? 30_000)
        {
            TemporalityPreference = reading.TemporalityPreference,
        };
        metrics.ConfigureResource(Describe)
            .AddMeter(Store, "System.Net.Http", "System.Runtime", "Microsoft.AspNetCore.*", "Polly", "Quartz")
            .AddMeter(_application, $"{_application}.*")
            .AddReader(reader);
    }

    /// <summary>Names the instance in the log.</summary>
    public void Configure(LoggerProviderBuilder logging)
    {
        _exportsLogs = Exports(OtlpVariables.Logs);
        if (_exportsLogs)
        {
            logging.ConfigureResource(Describe);
        }
    }

    /// <summary>Notices the exporter of <c>Logging.AddOpenTelemetry</c>, which registers no service.</summary>
    public void PostConfigure(string? name, OtlpExporterOptions options) => _exportsLogs = false;

    /// <summary>Adds the exporter of traces.</summary>
    public void AddExporter(TracerProvider traces)
    {
        if (_exportsTraces)
        {
            var batch = Read<BatchExportActivityProcessorOptions>(_configuration);
            traces.AddProcessor(new BatchActivityExportProcessor(
                new OtlpTraceExporter(OptionsOf(OtlpVariables.Traces)),
                batch.MaxQueueSize,
                batch.ScheduledDelayMilliseconds,
                batch.ExporterTimeoutMilliseconds,
                batch.MaxExportBatchSize));
        }
    }

    /// <summary>Adds the exporter of the log.</summary>
    public void AddExporter(LoggerProvider logs)
    {
        if (_exportsLogs)
        {
            var batch = Read<BatchExportLogRecordProcessorOptions>(_configuration);
            logs.AddProcessor(new BatchLogRecordExportProcessor(
                new OtlpLogExporter(OptionsOf(OtlpVariables.Logs)),
                batch.MaxQueueSize,
                batch.ScheduledDelayMilliseconds,
                batch.ExporterTimeoutMilliseconds,
                batch.MaxExportBatchSize));
        }
    }

    // Only these factories of OpenTelemetry read its variables from a configuration. No provider is created here.
    private static T Read<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
        IConfiguration configuration)
        where T : class
    {
        var readers = new ServiceCollection().AddSingleton(configuration);
        new TelemetryExtensions.Builder(readers).WithTracing(tracing => tracing.AddOtlpExporter())
            .WithMetrics(metrics => metrics.AddOtlpExporter()).WithLogging();
        using var options = readers.BuildServiceProvider();
        return options.GetRequiredService<IOptions<T>>().Value;
    }

    private OtlpExporterOptions OptionsOf(string signal)
    {
        var variables = new OtlpVariables(_configuration, signal);
        var options = Read<OtlpExporterOptions>(variables.Merge());
        variables.AssignEndpoint(options);
        return options;
    }

    // The providers exist before the web server listens, so only a configured port can be part of the name. Variables
    // override the names: Aspire finds the telemetry of its resources by them.
    private void Describe(ResourceBuilder resource)
    {
        var name = Instance.DefaultName(_configuration);
        var instance = name.Contains(':', StringComparison.Ordinal) ? name : $"{name}:{Environment.ProcessId}";
        resource.AddService(service, serviceVersion: InstanceDescription.Version, serviceInstanceId: instance)
            .AddEnvironmentVariableDetector();
    }
}
