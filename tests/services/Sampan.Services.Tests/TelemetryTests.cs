using System.Diagnostics;
using System.Diagnostics.Metrics;
using Medallion.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Sampan.TestClusters;
using Sampan.TestSupport.Network;

namespace Sampan.Services.Tests;

/// <summary>Purpose: traces show how services call each other, and metrics show the state of the kit.</summary>
[Trait("Level", "Slow")]
public sealed class TelemetryTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private const string NoDrainTime = "--SampanServices:DrainTime=00:00:00";

    private static string Own { get; } = $"{System.Reflection.Assembly.GetEntryAssembly()?.GetName().Name}.Own";

    [Fact]
    public async Task The_spans_of_two_services_form_one_trace_and_their_metrics_arrive()
    {
        var cluster = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        await using var receiver = await OtlpReceiver.StartAsync();

        // As a store in the process does.
        using var store = new Meter("Sampan");
        store.CreateObservableGauge("sampan.groups", () => 1);
        string[] settings = [NoDrainTime, $"--OTEL_EXPORTER_OTLP_ENDPOINT={receiver.Address}"];
        await using var called = await ServiceProgram.StartAsync(
            cluster, "called", answer: AcquireLockAsync, settings: [.. settings, "--http_ports=1"]);
        await using var calling = await ServiceProgram.StartAsync(
            cluster, "calling", answer: CallAsync, settings: [.. settings, "--http_ports=2"]);
        await calling.UntilFoundAsync("called", 1);
        using (var http = new HttpClient { BaseAddress = calling.Address })
        {
            Assert.Equal("done", await http.GetStringAsync("/order"));
            Assert.Equal("Healthy", await http.GetStringAsync("/health"));
        }

        await calling.Application.StopAsync();
        await called.Application.StopAsync();

        // All programs are in this process, so each exports the spans of all. The receiver and the cluster have spans
        // for the POST requests that they answer.
        var spans = receiver.Spans.DistinctBy(span => span.Id)
            .Where(span => span.Url is not null || !span.Name.StartsWith("POST", StringComparison.Ordinal))
            .ToDictionary(span => span.Id);
        var chain = new List<OtlpSpan> { spans.Values.Single(span => span.Name == "acquire lock") };
        while (spans.TryGetValue(chain[^1].Parent, out var parent))
        {
            chain.Add(parent);
        }

        Assert.Equal(["acquire lock", "GET {*path}", "GET", "GET {*path}", "GET"], chain.Select(span => span.Name));
        Assert.Single(chain.DistinctBy(span => span.Trace));

        // The other span is that of this test's request to /health. The program that answers it has none, and neither
        // has the client of the cluster.
        Assert.Equal($"{calling.Address}health", Assert.Single(spans.Values.Except(chain)).Url);
        var machine = Environment.MachineName.ToLowerInvariant();
        Assert.Equal(
            [("called", $"{machine}:1"), ("calling", $"{machine}:2")],
            receiver.Spans.Select(span => (span.Service, span.Instance)).Distinct().Order());
        foreach (var instance in new[] { $"{machine}:1", $"{machine}:2" })
        {
            Assert.Superset(
                new HashSet<string>
                {
                    "sampan.config.release", "sampan.config.rejected", "sampan.discovery.instances",
                    "sampan.lock.wait.duration", "http.server.request.duration", "http.client.request.duration",
                    "dotnet.process.memory.working_set", "sampan.groups",
                },
                receiver.Metrics.Where(metric => metric.Instance == instance).Select(metric => metric.Name)
                    .ToHashSet());
        }

        // The program exports the end of its log last.
        await called.Application.DisposeAsync();
        Assert.Contains(
            receiver.Logs,
            log => log.Service == "called" && log.Text.StartsWith("registered called at", StringComparison.Ordinal));
    }

    [NodeServiceFact]
    public async Task The_spans_of_a_service_with_another_SDK_belong_to_the_same_trace()
    {
        var cluster = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        await using var receiver = await OtlpReceiver.StartAsync();
        await using var payments = await NodeService.StartAsync("payments", receiver.Address);
        await using var orders = await ServiceProgram.StartAsync(
            cluster,
            "orders",
            answer: PayAsync,
            settings:
            [
                NoDrainTime,
                $"--OTEL_EXPORTER_OTLP_ENDPOINT={receiver.Address}",
                $"--Services:payments:http:0={payments.Address}",
            ]);
        using (var http = new HttpClient { BaseAddress = orders.Address })
        {
            Assert.Equal("receipt", await http.GetStringAsync("/order"));
        }

        await payments.StopAsync();
        await orders.Application.StopAsync();

        // The first span is that of this test, which is in the same process as the kit.
        var spans = receiver.Spans.DistinctBy(span => span.Id).ToList();
        var trace = Assert.Single(
            spans.Where(span => span.Service == "payments").Select(span => span.Trace).Distinct());
        var chain = new List<OtlpSpan> { spans.Single(span => span.Trace == trace && span.Parent.Length == 0) };
        while (spans.Find(span => span.Parent == chain[^1].Id) is { } next)
        {
            chain.Add(next);
        }

        Assert.Equal(
            ["orders", "orders", "orders", "payments", "payments", "orders"], chain.Select(span => span.Service));
        Assert.Equal(chain.Count, spans.Count(span => span.Trace == trace));
    }

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("a meter", true)]
    [InlineData("a meter", false)]
    [InlineData("instrumentation", true)]
    [InlineData("instrumentation", false)]
    [InlineData("Aspire", true)]
    [InlineData("Aspire", false)]
    [InlineData("exporters", true)]
    [InlineData("exporters", false)]
    [InlineData("a log exporter", true)]
    [InlineData("a log exporter", false)]
    public async Task Each_item_is_exported_once_whatever_the_application_adds(string added, bool isBefore)
    {
        await using var receiver = await OtlpReceiver.StartAsync();
        await RunAsync(receiver, builder => Add(builder, added), isBefore);

        Assert.Equal(["GET {*path}", "acquire lock", "own"], receiver.Spans.Select(span => span.Name)
            .Where(name => name is not ("GET" or "POST") && !name.StartsWith("POST ", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal));
        Assert.Superset(
            new HashSet<string> { "own.count", "sampan.lock.wait.duration", "http.server.request.duration" },
            receiver.Metrics.Select(metric => metric.Name).ToHashSet());
        Assert.Equal(added is "a meter", receiver.Metrics.Any(metric => metric.Name is "library.count"));
        Assert.Single(receiver.Logs, log => log.Text is "own line");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_application_decides_on_its_name_and_changes_spans_before_the_export(bool isBefore)
    {
        await using var receiver = await OtlpReceiver.StartAsync();
        using var filter = new SpanFilter();
        await RunAsync(
            receiver,
            builder => builder.Services.AddOpenTelemetry().ConfigureResource(resource => resource.AddService("named"))
                .WithTracing(tracing => tracing.AddProcessor(filter)),
            isBefore);

        Assert.Contains(receiver.Spans, span => span.Name is "acquire lock");
        Assert.DoesNotContain(receiver.Spans, span => span.Name is "own");
        Assert.Equal(["named"], receiver.Spans.Select(span => span.Service).Distinct());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_variables_of_a_signal_override_the_common_ones(bool hasCommonEndpoint)
    {
        await using var common = await OtlpReceiver.StartAsync();
        await using var own = await OtlpReceiver.StartAsync();
        await RunAsync(
            common,
            builder =>
            {
                builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] = hasCommonEndpoint ? common.Address : null;
                builder.Configuration["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf";
                builder.Configuration["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"] = own.Address;
                builder.Configuration["OTEL_EXPORTER_OTLP_TRACES_PROTOCOL"] = "grpc";
                builder.Configuration["OTEL_EXPORTER_OTLP_METRICS_PROTOCOL"] = "grpc";
                builder.Configuration["OTEL_EXPORTER_OTLP_LOGS_PROTOCOL"] = "grpc";
            },
            isBefore: false);

        Assert.Contains(own.Spans, span => span.Name is "own");
        Assert.Equal((0, 0, 0), (common.Spans.Count, own.Metrics.Count, own.Logs.Count));
        Assert.Equal((hasCommonEndpoint, hasCommonEndpoint), (common.Metrics.Count > 0, common.Logs.Count > 0));
    }

    [Fact]
    public async Task Without_an_endpoint_nothing_is_traced()
    {
        var cluster = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        await using var program = await ServiceProgram.StartAsync(cluster, "quiet", settings: NoDrainTime);
        using var source = new ActivitySource("Sampan.Services");

        Assert.False(source.HasListeners());
    }

    private static void Add(WebApplicationBuilder builder, string added)
    {
        if (added is "a log exporter")
        {
            builder.Logging.AddOpenTelemetry(logging => logging.AddOtlpExporter());
        }
        else if (added is "a meter")
        {
            builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter("Library"));
        }
        else if (added is not "nothing")
        {
            var telemetry = builder.Services.AddOpenTelemetry()
                .WithTracing(tracing => tracing.AddSource(Own).AddAspNetCoreInstrumentation())
                .WithMetrics(metrics => metrics.AddMeter(Own).AddAspNetCoreInstrumentation());
            if (added is "Aspire")
            {
                telemetry.UseOtlpExporter();
            }
            else if (added is "exporters")
            {
                telemetry.WithTracing(tracing => tracing.AddOtlpExporter())
                    .WithMetrics(metrics => metrics.AddOtlpExporter()).WithLogging(logs => logs.AddOtlpExporter());
            }
        }
    }

    // Runs an application that answers one request, with a span, two metrics and a log line of its own.
    private async Task RunAsync(OtlpReceiver receiver, Action<WebApplicationBuilder> add, bool isBefore)
    {
        var cluster = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        using var source = new ActivitySource(Own);
        using Meter own = new(Own), library = new("Library");
        await using var program = await ServiceProgram.StartAsync(
            cluster,
            "observed",
            (isBefore ? add : null, isBefore ? null : add),
            async context =>
            {
                using var span = source.StartActivity("own");
                own.CreateCounter<int>("own.count").Add(1);
                library.CreateCounter<int>("library.count").Add(1);
                context.RequestServices.GetRequiredService<ILogger<TelemetryTests>>().Log(
                    LogLevel.Warning, default, "own line", exception: null, (text, _) => text);
                await AcquireLockAsync(context);
            },
            [
                NoDrainTime, $"--OTEL_EXPORTER_OTLP_ENDPOINT={receiver.Address}",
                "--OTEL_SERVICE_NAME=observed", "--OTEL_RESOURCE_ATTRIBUTES=service.instance.id=1",
            ]);
        using (var http = new HttpClient(new SocketsHttpHandler { ActivityHeadersPropagator = null }))
        {
            Assert.Equal("done", await http.GetStringAsync(program.Address));
        }

        await program.Application.StopAsync();
    }

    private static async Task AcquireLockAsync(HttpContext context)
    {
        var locks = context.RequestServices.GetRequiredService<IDistributedLockProvider>();
        await using var handle = await locks.AcquireLockAsync("traced");
        await context.Response.WriteAsync("done");
    }

    private static async Task CallAsync(HttpContext context)
    {
        using var http = context.RequestServices.GetRequiredService<IHttpClientFactory>().CreateClient();
        await context.Response.WriteAsync(await http.GetStringAsync("http://called/pay"));
    }

    // The other service asks this one for the receipt.
    private static async Task PayAsync(HttpContext context)
    {
        if (context.Request.Path != "/order")
        {
            await context.Response.WriteAsync("receipt");
            return;
        }

        using var http = context.RequestServices.GetRequiredService<IHttpClientFactory>().CreateClient();
        await context.Response.WriteAsync(
            await http.GetStringAsync($"http://payments/?http://{context.Request.Host}/receipt"));
    }

    private sealed class SpanFilter : BaseProcessor<Activity>
    {
        public override void OnEnd(Activity data)
        {
            if (data.DisplayName is "own")
            {
                data.ActivityTraceFlags = ActivityTraceFlags.None;
            }
        }
    }
}
