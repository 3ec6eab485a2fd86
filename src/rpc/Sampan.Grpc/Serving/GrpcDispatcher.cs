using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Sampan.Grpc.Json;
using Sampan.Grpc.Responses;
using Sampan.Grpc.Wire;

namespace Sampan.Grpc.Serving;

/// <summary>
/// Finds the handler of a request by its path. This is one lookup in a frozen table. Endpoint routing would cost more
/// than the rest of a small call.
/// </summary>
internal sealed class GrpcDispatcher
{
    private readonly FrozenDictionary<string, MethodHandler> _handlers;
    private readonly FrozenSet<string> _services;
    private readonly JsonDispatcher? _gateway;

    public GrpcDispatcher(
        IReadOnlyList<GrpcServiceDefinition> services,
        JsonGateway? gateway,
        GrpcServerOptions options,
        TimeProvider time,
        ILogger logger,
        CancellationToken stopping)
    {
        options.Validate();
        _handlers = services
            .SelectMany(service => service.Handlers)
            .ToFrozenDictionary(handler => handler.Path, StringComparer.Ordinal);
        _services = services
            .Select(service => service.Descriptor.FullName)
            .ToFrozenSet(StringComparer.Ordinal);
        _gateway = gateway is null ? null : new JsonDispatcher(gateway, _handlers);
        Options = options;
        OpenCalls = new OpenCalls(options.CallsMax);
        Bodies = new RequestBudget { TotalMax = options.BodyBytesMax, ConnectionMax = options.ConnectionBodyBytesMax };
        Time = time;
        Logger = logger;
        Stopping = stopping;
    }

    public GrpcServerOptions Options { get; }

    /// <summary>The open calls.</summary>
    public OpenCalls OpenCalls { get; }

    /// <summary>The limits for the bytes of requests.</summary>
    public RequestBudget Bodies { get; }

    /// <summary>The limits for the bytes of responses.</summary>
    public required ResponseBudget Responses { get; init; }

    public TimeProvider Time { get; }

    public ILogger Logger { get; }

    /// <summary>Canceled when the host stops. Streams end then, because they would delay the stop.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Answers a call with gRPC or JSON, and passes all other requests to the next middleware.</summary>
    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        var request = http.Request;
        var path = request.Path.Value ?? string.Empty;
        var isKnown = _handlers.TryGetValue(path, out var handler);
        if (!GrpcHeaders.IsGrpc(request.ContentType))
        {
            return isKnown ? Refuse(http, StatusCodes.Status415UnsupportedMediaType)
                : _gateway?.Find(path) is { } method ? InvokeJsonAsync(http, method)
                : next(http);
        }

        if (!HttpMethods.IsPost(request.Method))
        {
            http.Response.Headers.Allow = HttpMethods.Post;
            return Refuse(http, StatusCodes.Status405MethodNotAllowed);
        }

        if (!HttpProtocol.IsHttp2(request.Protocol))
        {
            return Refuse(http, StatusCodes.Status426UpgradeRequired);
        }

        if (handler is null)
        {
            return Answer(http, GrpcStatusCode.Unimplemented, UnknownMethod(path));
        }

        if (request.Headers.TryGetValue(GrpcHeaders.Encoding, out var encoding)
            && !MessageEncoding.IsKnown(encoding.ToString()))
        {
            http.Response.Headers[GrpcHeaders.AcceptEncoding] = GrpcHeaders.Encodings;
            return Answer(
                http,
                GrpcStatusCode.Unimplemented,
                $"grpc: Decompressor is not installed for grpc-encoding \"{encoding}\"");
        }

        if (RefusalOf(request) is { } refusal)
        {
            foreach (var (name, value) in refusal.Trailers)
            {
                http.Response.Headers[name] = value;
            }

            return Answer(http, refusal.Code, refusal.Message);
        }

        handler.Counts.Begin();
        return handler.InvokeAsync(new FramedCall(http, handler, this));
    }

    /// <summary>Counts an <see cref="InnerCall"/>, and returns the handler that the caller must then invoke.</summary>
    public MethodHandler BeginInner(HttpContext http, string path)
    {
        if (_handlers.GetValueOrDefault(path) is not { IsStreaming: false } handler)
        {
            throw new GrpcException(GrpcStatusCode.Unimplemented, UnknownMethod(path));
        }

        if (!OpenCalls.TryBegin(http))
        {
            throw TooManyCalls();
        }

        handler.Counts.Begin();
        return handler;
    }

    private GrpcException TooManyCalls() =>
        new(GrpcStatusCode.ResourceExhausted, "sampan: too many calls are under way; make fewer at a time")
        {
            Trailers = Options.RefusalTrailers,
        };

    private Task InvokeJsonAsync(HttpContext http, JsonMethod method)
    {
        if (_gateway?.IsCall(http) != true)
        {
            return Task.CompletedTask;
        }

        if (RefusalOf(http.Request) is { } refusal)
        {
            JsonStatus.Answer(http.Response, refusal);
            return Task.CompletedTask;
        }

        method.Handler.Counts.Begin();
        return method.Handler.InvokeAsync(new JsonCall(http, method, this));
    }

    // Counts an open call, or returns why the call is refused.
    private GrpcException? RefusalOf(HttpRequest request)
    {
        if (request.Headers.TryGetValue(GrpcHeaders.Timeout, out var timeout))
        {
            if (!GrpcTimeout.TryParse(timeout.ToString(), out var wait))
            {
                return new(
                    GrpcStatusCode.Internal,
                    $"grpc-timeout is '{timeout}'; allowed are 1 to 8 digits and one of H, M, S, m, u, n.");
            }

            if (wait == TimeSpan.Zero)
            {
                return new(GrpcStatusCode.DeadlineExceeded, "The deadline passed before the call arrived.");
            }
        }

        return OpenCalls.TryBegin(request.HttpContext) ? null : TooManyCalls();
    }

    // The same texts as in grpc-go, because clients and users search for them.
    private string UnknownMethod(string path)
    {
        var end = path.LastIndexOf('/');
        if (end <= 0)
        {
            return $"malformed method name: \"{path}\"";
        }

        var service = path[1..end];
        return _services.Contains(service)
            ? $"unknown method {path[(end + 1)..]} for service {service}"
            : $"unknown service {service}";
    }

    private static Task Refuse(HttpContext http, int httpStatus)
    {
        http.Response.StatusCode = httpStatus;
        return Task.CompletedTask;
    }

    private static Task Answer(HttpContext http, GrpcStatusCode code, string message)
    {
        var headers = http.Response.Headers;
        headers.ContentType = GrpcHeaders.ContentType;
        headers[GrpcHeaders.Status] = GrpcHeaders.StatusValue(code);
        headers[GrpcHeaders.Message] = StatusMessage.Encode(message);
        return Task.CompletedTask;
    }
}
