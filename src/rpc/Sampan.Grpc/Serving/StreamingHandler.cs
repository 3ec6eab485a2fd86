using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sampan.Grpc.Wire;

namespace Sampan.Grpc.Serving;

/// <summary>Handles a streaming method. Messages can be sent in both directions while the handler runs.</summary>
internal sealed class StreamingHandler<TRequest, TResponse> : MethodHandler
    where TRequest : class, IMessage
    where TResponse : class, IMessage
{
    private static readonly Action<object?> _stop = state => (state as BodyMessageReader)?.Stop();

    private readonly Func<GrpcStreamReader<TRequest>, GrpcStreamWriter<TResponse>, GrpcCall, Task> _handler;

    public StreamingHandler(
        MethodDescriptor method,
        Func<GrpcStreamReader<TRequest>, GrpcStreamWriter<TResponse>, GrpcCall, Task> handler)
        : base(method) => _handler = handler;

    /// <inheritdoc/>
    public override bool IsStreaming => true;

    /// <inheritdoc/>
    public override async Task InvokeAsync(GrpcCall call)
    {
        try
        {
            await call.CheckCallerAsync().ConfigureAwait(false);
            var messages = call.OpenReader();

            // One registration for the whole call costs less than a token for each read.
            using var ending = call.Cancellation.UnsafeRegister(_stop, messages);
            var reader = new GrpcStreamReader<TRequest>(messages, this, call);
            await _handler(reader, new GrpcStreamWriter<TResponse>(call), call).ConfigureAwait(false);
            await call.DrainAsync().ConfigureAwait(false);
            call.Complete();
        }
        catch (Exception error)
        {
            call.Fail(error);
        }
        finally
        {
            call.Release();
        }
    }
}
