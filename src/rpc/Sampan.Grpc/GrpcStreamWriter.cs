using Google.Protobuf;

namespace Sampan.Grpc;

/// <summary>
/// Sends the messages of a handler. Not thread-safe: a handler that sends from several tasks needs a queue. A write
/// waits while the client's flow-control window is closed.
/// </summary>
/// <typeparam name="T">The message type of the descriptor.</typeparam>
internal sealed class GrpcStreamWriter<T>
    where T : class, IMessage
{
    private readonly GrpcCall _call;

    internal GrpcStreamWriter(GrpcCall call) => _call = call;

    /// <summary>Sends a message immediately.</summary>
    /// <exception cref="OperationCanceledException">The call was canceled, or its deadline passed.</exception>
    public ValueTask WriteAsync(T message)
    {
        Write(message);
        return FlushAsync();
    }

    /// <summary>
    /// Adds a message to the buffer, for a handler that will immediately write more and then call
    /// <see cref="FlushAsync"/>. The size of the buffer is not limited, so the handler must flush after a few messages.
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was canceled, or its deadline passed.</exception>
    public void Write(T message)
    {
        ArgumentNullException.ThrowIfNull(message);
        _call.Cancellation.ThrowIfCancellationRequested();
        _call.WriteMessage(message);
    }

    /// <summary>
    /// Adds an encoded message that consists of these parts to the buffer. Several streams can share the parts, which
    /// must not change. A message above 64 KiB is sent immediately, in pieces that each wait for the client's
    /// flow-control window.
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was canceled, or its deadline passed.</exception>
    public ValueTask WriteAsync(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte[]> rest)
    {
        _call.Cancellation.ThrowIfCancellationRequested();
        return _call.WriteMessageAsync(start, rest);
    }

    /// <summary>Returns the memory that sending encoded messages of this size needs besides their parts.</summary>
    public long CopiedBytesOf(long sizeBytes) => _call.CopiedBytesOf(sizeBytes);

    /// <summary>
    /// Sends the buffered messages, or only the response headers. Waits for the client's flow-control window.
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was canceled, or its deadline passed.</exception>
    public ValueTask FlushAsync() => _call.FlushAsync();
}
