using System.Collections.Immutable;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Sampan.TestSupport.Network;

/// <summary>Receives traces, metrics and logs by OTLP over gRPC, on loopback.</summary>
public sealed class OtlpReceiver : IAsyncDisposable
{
    // A gRPC message begins with a flag for compression and its length.
    private const int PrefixBytes = 5;

    private readonly WebApplication _application;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private ImmutableList<OtlpSpan> _spans = [];
    private ImmutableHashSet<(string Instance, string Name)> _metrics = [];

    private ImmutableList<(string Service, string Text)> _logs = [];

    private OtlpReceiver(WebApplication application) => _application = application;

    /// <summary>The value of <c>OTEL_EXPORTER_OTLP_ENDPOINT</c>.</summary>
    public string Address => _application.Urls.First();

    /// <summary>The spans of all programs.</summary>
    public ImmutableList<OtlpSpan> Spans
    {
        get
        {
            lock (_gate)
            {
                return _spans;
            }
        }
    }

    /// <summary>The names of the metrics of all instances.</summary>
    public ImmutableHashSet<(string Instance, string Name)> Metrics
    {
        get
        {
            lock (_gate)
            {
                return _metrics;
            }
        }
    }

    /// <summary>The messages in the logs of all programs.</summary>
    public ImmutableList<(string Service, string Text)> Logs
    {
        get
        {
            lock (_gate)
            {
                return _logs;
            }
        }
    }

    public static async Task<OtlpReceiver> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0").ConfigureKestrel(
            kestrel => kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Protocols = HttpProtocols.Http2));
        var receiver = new OtlpReceiver(builder.Build());
        receiver.Map("trace", "Trace", receiver.AddSpans);
        receiver.Map("metrics", "Metrics", receiver.AddMetrics);
        receiver.Map("logs", "Logs", receiver.AddLogs);
        await receiver._application.StartAsync();
        return receiver;
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private void Map(string package, string name, Action<ProtobufFields> add) => _application.MapPost(
        $"/opentelemetry.proto.collector.{package}.v1.{name}Service/Export",
        async context =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            add(new ProtobufFields(ByteString.CopyFrom(body.ToArray().AsSpan(PrefixBytes))));
            context.Response.ContentType = "application/grpc";
            context.Response.DeclareTrailer("grpc-status");
            await context.Response.Body.WriteAsync(new byte[PrefixBytes]);
            context.Response.AppendTrailer("grpc-status", "0");
        });

    // The numbers are those of the fields in OTLP's files. Spans and metrics are nested in the same way.
    private void AddSpans(ProtobufFields request) => AddEach(request, (resource, span) => _spans = _spans.Add(
        new OtlpSpan(
            resource["service.name"],
            resource["service.instance.id"],
            Convert.ToHexStringLower(span.Bytes(1).Span),
            Convert.ToHexStringLower(span.Bytes(2).Span),
            Convert.ToHexStringLower(span.Bytes(4).Span),
            span.Bytes(5).ToStringUtf8(),
            AttributesOf(span, 9).GetValueOrDefault("url.full"))));

    private void AddMetrics(ProtobufFields request) => AddEach(request, (resource, metric) =>
        _metrics = _metrics.Add((resource["service.instance.id"], metric.Bytes(1).ToStringUtf8())));

    private void AddLogs(ProtobufFields request) => AddEach(request, (resource, log) =>
        _logs = _logs.Add((resource["service.name"], log.Messages(5).Single().Bytes(1).ToStringUtf8())));

    private static Dictionary<string, string> AttributesOf(ProtobufFields message, int field) =>
        message.Messages(field).ToDictionary(
            attribute => attribute.Bytes(1).ToStringUtf8(),
            attribute => attribute.Messages(2).Single().Bytes(1).ToStringUtf8());

    private void AddEach(ProtobufFields request, Action<Dictionary<string, string>, ProtobufFields> add)
    {
        lock (_gate)
        {
            foreach (var source in request.Messages(1))
            {
                var resource = AttributesOf(source.Messages(1).Single(), 1);
                foreach (var element in source.Messages(2).SelectMany(scope => scope.Messages(2)))
                {
                    add(resource, element);
                }
            }
        }
    }
}
