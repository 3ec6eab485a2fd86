using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Sampan.Grpc.Responses;
using Sampan.Grpc.Serving;
using Sampan.Grpc.Wire;

namespace Sampan.Grpc;

/// <summary>
/// The call that a handler processes: provides the metadata of the request, and adds metadata to the response. Valid
/// until the handler's task ends. Not thread-safe, except for the token of <see cref="Cancellation"/>.
/// </summary>
/// <remarks>
/// Its messages have the form of gRPC or, for requests to the paths of a <see cref="JsonGateway"/>, that of JSON.
/// </remarks>
internal abstract partial class GrpcCall
{
    internal const string DisconnectedText = "The client reset the call, or its connection was closed.";

    // The longest time that a timer supports. No call lasts longer, so later deadlines have no effect.
    private static readonly TimeSpan _longestWait = TimeSpan.FromDays(40);

    private static readonly Action<object?> _cancel = state => (state as CancellationTokenSource)?.Cancel();

    private readonly MethodHandler _handler;
    private readonly GrpcDispatcher _dispatcher;
    private readonly long _started;
    private readonly TimeSpan _wait;
    private CancellationTokenSource? _ending;
    private CancellationTokenRegistration _abort;
    private CancellationTokenRegistration _stop;
    private ResponseLease? _response;
    private long _unflushedBytes;
    private ByteLease? _body;
    private PipeWriter? _writer;

    private protected GrpcCall(HttpContext http, MethodHandler handler, GrpcDispatcher dispatcher)
    {
        Http = http;
        _handler = handler;
        _dispatcher = dispatcher;
        _started = dispatcher.Time.GetTimestamp();
        if (http.Request.Headers.TryGetValue(GrpcHeaders.Timeout, out var timeout)
            && GrpcTimeout.TryParse(timeout.ToString(), out var wait))
        {
            _wait = wait;
            Deadline = dispatcher.Time.GetUtcNow() + wait;
        }
    }

    /// <summary>The full name of the method, <c>package.Service/Method</c>.</summary>
    public string Method => _handler.FullName;

    /// <summary>What the <see cref="CallerCheck"/> of the method has returned, such as the user.</summary>
    public object? Caller { get; private set; }

    /// <summary>The deadline of the client, by the wall clock; null if there is none.</summary>
    public DateTimeOffset? Deadline { get; }

    /// <summary>
    /// How long the client waits for the answer; null if it has not said. The header <c>sampan-timeout</c> states that
    /// as <c>grpc-timeout</c> does, but costs no timer.
    /// </summary>
    public TimeSpan? TimeLimit
    {
        get
        {
            if (Http.Request.Headers.TryGetValue("sampan-timeout", out var text)
                && GrpcTimeout.TryParse(text.ToString(), out var limit))
            {
                return limit;
            }

            return Deadline is null ? null : _wait;
        }
    }

    /// <summary>
    /// Canceled when the client cancels the call, its connection breaks or the deadline passes. For streaming calls,
    /// also when the server stops.
    /// </summary>
    public CancellationToken Cancellation
    {
        get
        {
            if (Deadline is null && !_handler.IsStreaming)
            {
                return ClientLeft;
            }

            return (_ending ??= WatchForEnd()).Token;
        }
    }

    /// <summary>The metadata of the request, including the headers of gRPC itself. Names are in lower case.</summary>
    public virtual IEnumerable<KeyValuePair<string, string>> Metadata
    {
        get
        {
            foreach (var (name, values) in Http.Request.Headers)
            {
                yield return new(name.ToLowerInvariant(), values.ToString());
            }
        }
    }

    /// <summary>The address of the client, for logs; empty if the connection has none.</summary>
    public string Peer => Http.Connection.RemoteIpAddress is { } address
        ? $"{address}:{Http.Connection.RemotePort}"
        : string.Empty;

    /// <summary>
    /// The common name of the client's certificate, which the TLS settings of the server have accepted; null without a
    /// certificate or a name, or if <see cref="GrpcServerOptions.HasClientNames"/> is off. For etcd's authentication,
    /// this is the name of a user.
    /// </summary>
    public string? ClientName => Options.HasClientNames && Http.Connection.ClientCertificate is { } certificate
        ? ClientCertificate.NameOf(certificate)
        : null;

    /// <summary>The ID of the connection, equal for all its calls.</summary>
    public string Connection => Http.Connection.Id ?? string.Empty;

    /// <summary>
    /// The reservation for the response. A handler reserves before it builds a large response. The call counts whatever
    /// it sends, and ends the lease when the client has accepted the response or disconnected.
    /// </summary>
    public ResponseLease Response => _response ??= OpenLease();

    private protected HttpContext Http { get; }

    /// <summary>The body of the response. It stays the same, and a search for each message would take longer.</summary>
    private protected PipeWriter Writer => _writer ??= Http.Response.BodyWriter;

    /// <summary>Canceled when the client has left or reset the call.</summary>
    private protected virtual CancellationToken ClientLeft => Http.RequestAborted;

    private protected ResponseBudget Budget => _dispatcher.Responses;

    private protected CallCounts Counts => _handler.Counts;

    private protected GrpcServerOptions Options => _dispatcher.Options;

    // Uses the monotonic clock, so that a change of the wall clock does not end calls.
    private TimeSpan Remaining => _wait - Elapsed;

    private TimeSpan Elapsed => _dispatcher.Time.GetElapsedTime(_started);

    // A timer may fire slightly before the clock reaches its time. The deadline counts as passed then too.
    private bool HasDeadlinePassed =>
        Deadline is not null && (Remaining <= TimeSpan.Zero || _ending?.IsCancellationRequested == true);

    private bool IsStopping => _handler.IsStreaming && _dispatcher.Stopping.IsCancellationRequested;

    /// <summary>
    /// Gets the value of a metadata entry. The case of the name is ignored, and several values are joined by commas.
    /// </summary>
    public virtual bool TryGetMetadata(string name, [NotNullWhen(true)] out string? value)
    {
        var isFound = Http.Request.Headers.TryGetValue(name, out var values);
        value = isFound ? values.ToString() : null;
        return isFound;
    }

    /// <summary>Creates a further reservation, for a part of a stream. The caller disposes it.</summary>
    public virtual ResponseLease OpenLease() =>
        new(_dispatcher.Responses, Connection, Http.Features.Get<IConnectionLifetimeFeature>());

    /// <summary>Adds metadata to the headers of the response. Has no effect after a message was sent.</summary>
    /// <exception cref="ArgumentException">
    /// The name is not in lower case or is reserved for gRPC, or the value is not ASCII.
    /// </exception>
    public void AddHeader(string name, string value)
    {
        var entry = GrpcHeaders.Checked(new(name, value));
        if (!Http.Response.HasStarted)
        {
            Http.Response.Headers.Append(entry.Key, entry.Value);
        }
    }

    /// <summary>
    /// Adds metadata to the end of a successful response; <see cref="GrpcException.Trailers"/> does it for others. Has
    /// no effect for a client that uses JSON.
    /// </summary>
    /// <exception cref="ArgumentException">As for <see cref="AddHeader"/>.</exception>
    public void AddTrailer(string name, string value)
    {
        var entry = GrpcHeaders.Checked(new(name, value));
        if (this is FramedCall && Http.Features.Get<IHttpResponseTrailersFeature>() is { } feature)
        {
            feature.Trailers.Append(entry.Key, entry.Value);
        }
    }
}
