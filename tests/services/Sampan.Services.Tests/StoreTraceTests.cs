using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Server;
using Sampan.TestSupport.Network;

namespace Sampan.Services.Tests;

/// <summary>Purpose: the default telemetry shows the key-value requests and SQL commands of a request.</summary>
[Trait("Level", "Slow")]
public sealed class StoreTraceTests
{
    [Fact]
    public async Task Requests_to_stores_are_named_children_of_their_caller()
    {
        await using var cluster = await LocalServer.StartAsync();
        await using var receiver = await OtlpReceiver.StartAsync();
        using (var patient = new SampanClient(
            new SampanClientOptions { Addresses = [cluster.Endpoint], RequestTimeout = TimeSpan.FromMinutes(3) }))
        {
            // The first request creates the store.
            await patient.KeyValues().PutAsync("first", "1");
        }

        await using var program = await ServiceProgram.StartAsync(
            cluster.Endpoint,
            "wallet",
            before: null,
            AnswerAsync,
            "--SampanServices:DrainTime=00:00:00",
            $"--OTEL_EXPORTER_OTLP_ENDPOINT={receiver.Address}");
        using var http = new HttpClient { BaseAddress = program.Address };
        var request = await http.GetStringAsync("/");
        await program.Application.StopAsync();

        // The member runs in this process, so its spans arrive too. Unlike those of HTTP clients, they have no URL.
        var children = receiver.Spans.DistinctBy(span => span.Id).Where(span => span.Name is not "POST")
            .Where(span => request.Equals(span.Parent, StringComparison.OrdinalIgnoreCase)).ToList();
        Assert.Equal(
            ["SELECT", "kv get", "kv put", "kv scan", "kv write"],
            children.Select(span => span.Name).Order(StringComparer.Ordinal));
        Assert.DoesNotContain(receiver.Spans, span => span is { Name: "POST", Url.Length: > 0 });
    }

    private static async Task AnswerAsync(HttpContext context)
    {
        var store = context.RequestServices.GetRequiredService<SampanClient>().KeyValues();
        await store.PutAsync("ann", "1");
        await store.AddAsync("ann", 2);
        await store.GetAsync("ann");
        await store.CountAsync("ann");
        using var sql = new ActivitySource("Npgsql");
        sql.StartActivity("SELECT")?.Dispose();
        await context.Response.WriteAsync($"{Activity.Current?.SpanId}");
    }
}
