using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Sampan.Registry;

namespace Sampan.Telemetry;

/// <summary>Adds the traces and metrics of a service.</summary>
internal static class TelemetryExtensions
{
    /// <summary>The name of the kit's <c>ActivitySource</c> and <c>Meter</c>.</summary>
    public const string Name = "Sampan.Services";

    private static readonly Type[] _providers =
        [typeof(LoggerProvider), typeof(MeterProvider), typeof(TracerProvider)];

    /// <summary>
    /// Adds those of the kit to the providers of the program. If it has none, they are exported with the standard ones,
    /// as the variables of OpenTelemetry say.
    /// </summary>
    public static IServiceCollection AddTelemetry(this IServiceCollection services, string service) => services
        .ConfigureOpenTelemetryTracerProvider(tracing => tracing.AddSource(Name, SampanClient.TelemetryName))
        .ConfigureOpenTelemetryMeterProvider(metrics => metrics.AddMeter(Name))
        .AddSingleton<ILoggerProvider>(provider => new LogExport(
            service,
            provider.GetRequiredService<IConfiguration>(),
            // The providers need loggers, so they cannot be created here.
            hasProvider: provider.GetRequiredService<IServiceProviderIsService>() is var services
                && _providers.Any(services.IsService)))
        .AddHostedService(provider => new TelemetryExport(
            service,
            provider.GetRequiredService<InstanceDescription>(),
            provider.GetRequiredService<IConfiguration>(),
            hasProvider: provider.GetService<TracerProvider>() is not null
                || provider.GetService<MeterProvider>() is not null));
}
