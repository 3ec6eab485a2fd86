using System.Diagnostics;
using System.Diagnostics.Metrics;
using Medallion.Threading;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Trace;
using Sampan.TestClusters;
using Sampan.TestSupport.Network;

namespace Sampan.Services.Tests;

/// <summary>Purpose: traces show how services call each other, and metrics show the state of the kit.</summary>
[Trait("Level", "Slow")]
public sealed class TelemetryTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private const string NoDrainTime = "--SampanServices:DrainTime=00:00:00";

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
            cluster, "called", answer: AcquireLockAsync, settings: settings);
        await using var calling = await ServiceProgram.StartAsync(
            cluster, "calling", answer: CallAsync, settings: settings);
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
        Assert.Equal(
            [("called", called.Address.Authority), ("calling", calling.Address.Authority)],
            receiver.Spans.Select(span => (span.Service, span.Instance)).Distinct().Order());
        foreach (var instance in new[] { called.Address.Authority, calling.Address.Authority })
        {
            Assert.Superset(
                new HashSet<string>
                {
                    "sampan.config.release", "sampan.config.rejected", "sampan.discovery.instances",
                    "sampan.lock.wait.duration", "http.server.request.duration", "http.client.request.duration",
                    "resilience.polly.pipeline.duration", "dotnet.process.memory.working_set",
                    "sampan.groups",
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

    [Fact]
    public async Task A_program_with_its_own_provider_gets_the_spans_and_nothing_else_is_exported()
    {
        var cluster = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        await using var receiver = await OtlpReceiver.StartAsync();
        using var spans = new SpanNames();
        await using var program = await ServiceProgram.StartAsync(
            cluster,
            "observed",
            builder => builder.Services.AddOpenTelemetry().WithTracing(
                // Without a span for the request, others would follow the decision of ASP.NET Core to record none.
                tracing => tracing.SetSampler(new AlwaysOnSampler()).AddProcessor(spans)),
            AcquireLockAsync,
            NoDrainTime,
            $"--OTEL_EXPORTER_OTLP_ENDPOINT={receiver.Address}");
        using (var http = new HttpClient { BaseAddress = program.Address })
        {
            Assert.Equal("done", await http.GetStringAsync("/"));
        }

        await program.Application.StopAsync();
        Assert.Equal(["acquire lock"], spans.Ended);
        Assert.Empty(receiver.Spans);
        Assert.Empty(receiver.Metrics);
        Assert.Empty(receiver.Logs);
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

    private sealed class SpanNames : BaseProcessor<Activity>
    {
        public List<string> Ended { get; } = [];

        public override void OnEnd(Activity data) => Ended.Add(data.DisplayName);
    }
}
