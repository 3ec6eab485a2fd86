using System.Buffers;
using Google.Protobuf.Reflection;

namespace Sampan.Grpc.Serving;

/// <summary>Handles a method whose handler gets and returns encoded messages.</summary>
internal sealed class RawUnaryHandler : SingleHandler<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>
{
    public RawUnaryHandler(
        MethodDescriptor method,
        Func<ReadOnlyMemory<byte>, GrpcCall, ValueTask<ReadOnlyMemory<byte>>> handler)
        : base(method, handler)
    {
    }

    // This is the only copy of the body. It is necessary because the pipe reuses its memory, but the handler may keep
    // the message.
    /// <inheritdoc/>
    protected override ReadOnlyMemory<byte> Decode(in ReadOnlySequence<byte> message) => Limit(message).ToArray();

    /// <inheritdoc/>
    protected override ValueTask SendAsync(GrpcCall call, ReadOnlyMemory<byte> response)
    {
        if (response.Length > GrpcCall.PieceBytes)
        {
            return call.SendAsync(response);
        }

        call.WriteMessage(response);
        return ValueTask.CompletedTask;
    }
}
