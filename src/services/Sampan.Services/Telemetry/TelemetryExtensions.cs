using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Instrumentation.AspNetCore;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Sampan.Telemetry;

/// <summary>Adds the traces, metrics and logs of a service to the providers of its host.</summary>
internal static class TelemetryExtensions
{
    /// <summary>The name of the kit's <c>ActivitySource</c> and <c>Meter</c>.</summary>
    public const string Name = "Sampan.Services";

    /// <summary>
    /// Registers the providers that the application's own calls of <c>AddOpenTelemetry</c> configure too, before or
    /// after this one. Whether they need the <see cref="DefaultExport"/> is known only when they are created.
    /// </summary>
    public static IServiceCollection AddTelemetry(this IServiceCollection services, string service)
    {
        // These come first, so that the application's settings override them.
        var defaults = new ServiceCollection()
            .ConfigureOpenTelemetryTracerProvider((provider, tracing) =>
                ExportOf(provider).Configure(tracing.AddSource(Name, SampanClient.TelemetryName)))
            .ConfigureOpenTelemetryMeterProvider((provider, metrics) =>
                ExportOf(provider).Configure(metrics.AddMeter(Name)))
            .ConfigureOpenTelemetryLoggerProvider((provider, logging) => ExportOf(provider).Configure(logging));
        foreach (var descriptor in defaults)
        {
            services.Insert(0, descriptor);
        }

        AddRequestTracing(services);
        new Builder(services).WithTracing().WithMetrics().WithLogging();
        Complete<TracerProvider>(services, (export, traces) => export.AddExporter(traces));
        Complete<LoggerProvider>(services, (export, logs) => export.AddExporter(logs));
        services.AddOptions<OpenTelemetryLoggerOptions>()
            .Configure<DefaultExport>(
                (options, export) => options.IncludeFormattedMessage |= export.Exports(OtlpVariables.Logs));
        return services.AddSingleton(provider => new DefaultExport(service, services, provider))
            .AddSingleton<IPostConfigureOptions<OtlpExporterOptions>>(ExportOf)
            .AddHostedService<TelemetryLifetime>();
    }

    private static DefaultExport ExportOf(IServiceProvider provider) => provider.GetRequiredService<DefaultExport>();

    // An instrumentation must register its services now. Its steps that change the provider are skipped later, unless
    // the default export is active.
    private static void AddRequestTracing(IServiceCollection services)
    {
        var skip = new ServiceCollection().ConfigureOpenTelemetryTracerProvider((_, _) => { }).Single();
        var added = new ServiceCollection()
            .ConfigureOpenTelemetryTracerProvider(tracing => tracing.AddAspNetCoreInstrumentation());
        foreach (var one in added)
        {
            if (one.ServiceType == skip.ServiceType && one.ImplementationInstance is { } step)
            {
                services.AddSingleton(
                    one.ServiceType,
                    provider => ExportOf(provider).Exports(OtlpVariables.Traces)
                        ? step
                        : skip.ImplementationInstance ?? step);
            }
            else
            {
                services.TryAdd(one);
            }
        }

        services.AddOptions<AspNetCoreTraceInstrumentationOptions>().PostConfigure<DefaultExport>(
            (options, export) =>
                options.Filter ??= export.Exports(OtlpVariables.Traces) ? DefaultExport.IsTraced : null);
    }

    // The exporter must follow the application's processors, which can remove secrets or drop items.
    private static void Complete<T>(IServiceCollection services, Action<DefaultExport, T> complete)
        where T : class
    {
        var index = services.IndexOf(services.Last(one => one.ServiceType == typeof(T) && !one.IsKeyedService));
        if (services[index].ImplementationFactory is { } create)
        {
            services[index] = ServiceDescriptor.Singleton(provider =>
            {
                var created = (T)create(provider);
                complete(ExportOf(provider), created);
                return created;
            });
        }
    }

    /// <summary>Unlike <c>AddOpenTelemetry</c>, it does not start tracing if nothing is exported.</summary>
    internal sealed record Builder(IServiceCollection Services) : IOpenTelemetryBuilder;
}
