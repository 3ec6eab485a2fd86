using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Sampan.Registry;

namespace Sampan.Telemetry;

/// <summary>
/// Exports traces and metrics by OTLP if the program names an endpoint and has no provider of its own. It begins when
/// the web server listens, because the identity of the instance contains the port.
/// </summary>
internal sealed class TelemetryExport(
    string service, InstanceDescription description, IConfiguration configuration, bool hasProvider)
    : IHostedLifecycleService, IDisposable
{
    /// <summary>The setting that names the receiver.</summary>
    public const string EndpointVariable = "OTEL_EXPORTER_OTLP_ENDPOINT";

    // The name of the spans and metrics of a store in the program's process.
    private const string Store = "Sampan";

    // Load balancers send these requests every few seconds.
    private const string HealthPath = "/health";

    private TracerProvider? _traces;
    private MeterProvider? _metrics;

    /// <inheritdoc/>
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        if (hasProvider || string.IsNullOrEmpty(configuration[EndpointVariable]))
        {
            return;
        }

        var instance = await ReadNameAsync(cancellationToken).ConfigureAwait(false);
        _traces = Sdk.CreateTracerProviderBuilder()
            .ConfigureServices(services => services.AddSingleton(configuration))
            .ConfigureResource(Describe)
            .AddSource(TelemetryExtensions.Name, Store, SampanClient.TelemetryName)
            .AddSource("System.Net.Http", "Quartz", "Npgsql")
            .AddAspNetCoreInstrumentation(options => options.Filter =
                context => !context.Request.Path.StartsWithSegments(HealthPath, StringComparison.OrdinalIgnoreCase))
            .AddOtlpExporter()
            .Build();
        _metrics = Sdk.CreateMeterProviderBuilder()
            .ConfigureServices(services => services.AddSingleton(configuration))
            .ConfigureResource(Describe)
            .AddMeter(TelemetryExtensions.Name, Store, "System.Net.Http", "System.Runtime", "Polly", "Quartz")
            .AddAspNetCoreInstrumentation()
            .AddOtlpExporter()
            .Build();

        // Variables override the names: Aspire finds the telemetry of its resources by them.
        void Describe(ResourceBuilder resource) => resource
            .AddService(service, serviceVersion: InstanceDescription.Version, serviceInstanceId: instance)
            .AddEnvironmentVariableDetector();
    }

    /// <summary>Exports the rest, before the connection to the cluster and its metrics end.</summary>
    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose()
    {
        _traces?.Dispose();
        _metrics?.Dispose();
    }

    private async Task<string> ReadNameAsync(CancellationToken cancellation)
    {
        try
        {
            return (await description.ReadAsync(cancellation).ConfigureAwait(false)).Name;
        }
        catch (RegistrationException)
        {
            // Callers cannot reach the instance, for example because it has no web server.
        }
        catch (SocketException)
        {
            // The network does not know the cluster's host yet.
        }

        return $"{Environment.MachineName}:{Environment.ProcessId}";
    }
}
