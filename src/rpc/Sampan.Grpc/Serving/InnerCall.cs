using System.Buffers;
using System.Diagnostics;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Sampan.Grpc.Responses;
using Sampan.Grpc.Wire;

namespace Sampan.Grpc.Serving;

/// <summary>
/// A unary call that a handler makes to its own server, on behalf of its client. It has the client's address,
/// certificate and authorization, and passes the same checks and limits as a call from the network.
/// </summary>
internal sealed class InnerCall : GrpcCall
{
    private readonly ReadOnlySequence<byte> _request;
    private ReadOnlyMemory<byte> _response;
    private GrpcException? _failure;

    private InnerCall(HttpContext http, MethodHandler handler, GrpcDispatcher dispatcher, byte[] request)
        : base(http, handler, dispatcher) => _request = new(request);

    /// <summary>Returns a function that calls a method by its path. Several of its calls can run together.</summary>
    public static InnerCalls For(GrpcCall outer, HttpContext client, GrpcDispatcher dispatcher)
    {
        var connection = client.Features.Get<IHttpConnectionFeature>();
        var tls = new TlsConnectionFeature { ClientCertificate = client.Connection.ClientCertificate };
        var credentials = outer.Metadata.Where(entry => entry.Key is "authorization" or "token").ToArray();
        return async (path, request, cancellation) =>
        {
            var http = new DefaultHttpContext { RequestAborted = cancellation };
            http.Features.Set(connection);
            http.Features.Set<ITlsConnectionFeature>(tls);
            foreach (var (name, value) in credentials)
            {
                http.Request.Headers[name] = value;
            }

            var handler = dispatcher.BeginInner(http, path);
            var call = new InnerCall(http, handler, dispatcher, request);
            await handler.InvokeAsync(call).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
            return call._failure is null ? call._response : throw call._failure;
        };
    }

    // The outer call has a reservation too, so this call must not wait behind the other calls of that connection.
    /// <inheritdoc/>
    public override ResponseLease OpenLease() => new(Budget, $"{Connection}/inner", connection: null);

    /// <inheritdoc/>
    internal override ReadOnlySequence<byte> TakeOnly(in ReadOnlySequence<byte> body) => _request;

    /// <inheritdoc/>
    internal override void CheckPart(in ReadOnlySequence<byte> part)
    {
        // The body is empty, because the request does not pass through it.
    }

    /// <inheritdoc/>
    internal override BodyMessageReader OpenReader() => throw new UnreachableException();

    /// <inheritdoc/>
    internal override void WriteMessage(IMessage message) => _response = message.ToByteArray();

    /// <inheritdoc/>
    internal override void WriteMessage(ReadOnlyMemory<byte> message) => _response = message;

    /// <inheritdoc/>
    internal override ValueTask WriteMessageAsync(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte[]> rest) =>
        throw new UnreachableException();

    /// <inheritdoc/>
    internal override ValueTask SendAsync(ReadOnlyMemory<byte> message)
    {
        WriteMessage(message);
        return default;
    }

    /// <inheritdoc/>
    internal override long CopiedBytesOf(long sizeBytes) => throw new UnreachableException();

    /// <inheritdoc/>
    internal override ValueTask FlushAsync() => default;

    /// <inheritdoc/>
    private protected override void End() => _failure = null;

    /// <inheritdoc/>
    private protected override void End(GrpcException status) => _failure = status;
}
