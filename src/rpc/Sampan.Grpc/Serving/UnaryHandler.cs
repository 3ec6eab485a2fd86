using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Sampan.Grpc.Serving;

/// <summary>Handles a method with one decoded request message and one response message.</summary>
internal sealed class UnaryHandler<TRequest, TResponse> : SingleHandler<TRequest, TResponse>
    where TRequest : class, IMessage
    where TResponse : class, IMessage
{
    public UnaryHandler(MethodDescriptor method, Func<TRequest, GrpcCall, ValueTask<TResponse>> handler)
        : base(method, handler)
    {
    }

    /// <inheritdoc/>
    protected override TRequest Decode(in ReadOnlySequence<byte> message) => Parse<TRequest>(message);

    /// <inheritdoc/>
    protected override ValueTask SendAsync(GrpcCall call, TResponse response)
    {
        if (response.CalculateSize() > GrpcCall.PieceBytes)
        {
            return call.SendAsync(response.ToByteArray());
        }

        call.WriteMessage(response);
        return ValueTask.CompletedTask;
    }
}
