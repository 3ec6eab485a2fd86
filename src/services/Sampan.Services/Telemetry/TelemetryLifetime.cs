using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Sampan.Telemetry;

/// <summary>Starts the host's providers for the <see cref="DefaultExport"/>, and flushes them at the end.</summary>
internal sealed class TelemetryLifetime(DefaultExport export, IServiceProvider services) : IHostedLifecycleService
{
    private const int FlushMilliseconds = 5000;

    private TracerProvider? _traces;
    private MeterProvider? _metrics;

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _traces = export.Exports(OtlpVariables.Traces) ? services.GetRequiredService<TracerProvider>() : null;
        _metrics = export.Exports(OtlpVariables.Metrics) ? services.GetRequiredService<MeterProvider>() : null;
        return Task.CompletedTask;
    }

    /// <summary>Exports the rest, before the connection to the cluster and its metrics end.</summary>
    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        _traces?.ForceFlush(FlushMilliseconds);
        _metrics?.ForceFlush(FlushMilliseconds);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
