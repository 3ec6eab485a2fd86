using Grpc.Core;
using Sampan.Connections;
using Sampan.Protocol.Etcd;

namespace Sampan.Watches;

/// <summary>One watch at one member. A member that stays silent is detected, and its connection is closed.</summary>
internal sealed class EndpointWatch : IAsyncDisposable
{
    /// <summary>After this time without a response, the member is asked for one.</summary>
    internal static readonly TimeSpan Silence = TimeSpan.FromSeconds(30);

    /// <summary>The time that the member has for its answer.</summary>
    internal static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    private readonly EtcdConnection _connection;
    private readonly Endpoint _endpoint;
    private readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> _call;
    private Task _reading = Task.CompletedTask;
    private Task _writing = Task.CompletedTask;

    // What the watch was created with. Null once the member has sent more than its confirmation.
    private WatchCreateRequest? _unstarted;

    private EndpointWatch(
        EtcdConnection connection, Endpoint endpoint, AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call) =>
        (_connection, _endpoint, _call) = (connection, endpoint, call);

    /// <summary>Begins a watch and waits until the member has confirmed it.</summary>
    /// <exception cref="RpcException">The member does not answer or refuses the watch.</exception>
    public static async Task<EndpointWatch> OpenAsync(
        EtcdConnection connection,
        Endpoint endpoint,
        EtcdRange range,
        long startRevision,
        CancellationToken cancellation)
    {
        var call = await CallAsync(connection, endpoint, cancellation).ConfigureAwait(false);
        var watch = new EndpointWatch(connection, endpoint, call);
        try
        {
            watch._unstarted = new WatchCreateRequest
            {
                Key = range.Begin,
                RangeEnd = range.End,
                StartRevision = startRevision,
            };
            watch.Write(new WatchRequest { CreateRequest = watch._unstarted });
            var created = await watch.AnswerAsync(watch.Next(cancellation)).ConfigureAwait(false);
            return created.Canceled
                ? throw new RpcException(new Status(StatusCode.PermissionDenied, created.CancelReason))
                : watch;
        }
        catch (RpcException)
        {
            await watch.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Returns the next response. It can contain no events.</summary>
    /// <exception cref="RpcException">The member has ended the stream or does not answer.</exception>
    public async Task<WatchResponse> ReadAsync(CancellationToken cancellation)
    {
        var next = Next(cancellation);
        while (!await EndsAsync(next, Silence).ConfigureAwait(false))
        {
            if (!await IsUnchangedAsync(cancellation).ConfigureAwait(false) && !next.IsCompleted)
            {
                Write(new WatchRequest { ProgressRequest = new WatchProgressRequest() });
                break;
            }
        }

        _unstarted = null;
        var response = await AnswerAsync(next).ConfigureAwait(false);
        _connection.Members?.OnAnswer(_endpoint);
        return response;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _call.Dispose();

        // They end now. Their failures are expected.
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> CallAsync(
        EtcdConnection connection, Endpoint endpoint, CancellationToken cancellation)
    {
        try
        {
            // With a user, the connection first requests a token, which has the same time limit.
            return await connection.AttemptAsync(
                endpoint,
                (_, options) => Task.FromResult(endpoint.Invoker.AsyncDuplexStreamingCall(
                    EtcdMethods.Watch, host: null, new CallOptions(HeadersOf(options)))),
                AnswerTimeout,
                cancellation).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            throw ReplacedConnection();
        }
    }

    // A member without a leader ends the watch. Otherwise the client would not notice that it is cut off.
    private static Metadata HeadersOf(CallOptions options) => [.. options.Headers ?? [], new("hasleader", "true")];

    private static RpcException ReplacedConnection() =>
        new(new Status(StatusCode.Unavailable, "the connection was replaced"));

    // etcd 3.5.22 and later ignore progress requests until they reach the start revision of the watch. In a cluster
    // without changes, only a read shows that the member answers and has nothing to send.
    private async Task<bool> IsUnchangedAsync(CancellationToken cancellation)
    {
        if (_unstarted is not { } watch)
        {
            return false;
        }

        var request = new RangeRequest { Key = watch.Key, CountOnly = true, Serializable = true };
        try
        {
            var response = await _connection.AttemptAsync(
                _endpoint,
                (endpoint, options) => EtcdConnection.UnaryAsync(endpoint, options, EtcdMethods.Range, request),
                AnswerTimeout,
                cancellation).ConfigureAwait(false);
            return response.Header.Revision == watch.StartRevision - 1;
        }
        catch (RpcException)
        {
            // The watch can still work, for example after the user's token has expired.
            return false;
        }
        catch (OperationCanceledException)
        {
            // The stream reports the cancellation, so that the caller closes it.
            return false;
        }
        catch (ObjectDisposedException)
        {
            throw ReplacedConnection();
        }
    }

    private Task<bool> Next(CancellationToken cancellation)
    {
        try
        {
            var next = _call.ResponseStream.MoveNext(cancellation);
            _reading = next;
            return next;
        }
        catch (ObjectDisposedException)
        {
            // Another request got no answer in time and closed the connection.
            throw ReplacedConnection();
        }
    }

    // Is not awaited, because a member that does not answer may not read either.
    private void Write(WatchRequest request) => _writing = _call.RequestStream.WriteAsync(request);

    private async Task<WatchResponse> AnswerAsync(Task<bool> next)
    {
        if (!await EndsAsync(next, AnswerTimeout).ConfigureAwait(false))
        {
            _connection.Endpoints.Abandon(_endpoint);
            throw new RpcException(
                new Status(StatusCode.Unavailable, $"{_endpoint.Address.Authority} does not answer"));
        }

        try
        {
            return await next.ConfigureAwait(false)
                ? _call.ResponseStream.Current
                : throw new RpcException(new Status(StatusCode.Unavailable, "the server ended the watch"));
        }
        catch (RpcException)
        {
            _connection.Endpoints.Leave(_endpoint);
            throw;
        }
    }

    private async Task<bool> EndsAsync(Task task, TimeSpan limit)
    {
        await task.WaitAsync(limit, _connection.Time, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }
}
