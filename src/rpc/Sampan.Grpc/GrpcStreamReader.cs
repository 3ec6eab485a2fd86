using System.Runtime.CompilerServices;
using Google.Protobuf;
using Sampan.Grpc.Serving;
using Sampan.Grpc.Wire;

namespace Sampan.Grpc;

/// <summary>Reads the messages of the client, in order. Not thread-safe.</summary>
/// <typeparam name="T">The message type of the descriptor.</typeparam>
internal sealed class GrpcStreamReader<T>
    where T : class, IMessage
{
    private readonly BodyMessageReader _reader;
    private readonly MethodHandler _method;
    private readonly GrpcCall _call;
    private readonly CancellationToken _cancellation;

    internal GrpcStreamReader(BodyMessageReader reader, MethodHandler method, GrpcCall call)
    {
        _reader = reader;
        _method = method;
        _call = call;
        _cancellation = call.Cancellation;
    }

    /// <summary>Reads the next message. Returns null after the client's last message.</summary>
    /// <exception cref="GrpcException">The message is too large, truncated or cannot be decoded.</exception>
    /// <exception cref="OperationCanceledException">The call was canceled, or its deadline passed.</exception>
    public ValueTask<T?> ReadAsync() => _reader.ReadAsync<T>(_method, _call, _cancellation);

    /// <summary>
    /// Ends the current or the next read, which returns null. Any thread. For a handler that ends while it reads.
    /// </summary>
    public void Stop() => _reader.Stop();

    /// <summary>
    /// Reads all messages until the client's last one. Throws the same exceptions as <see cref="ReadAsync"/>.
    /// </summary>
    public async IAsyncEnumerable<T> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        while (await ReadAsync().ConfigureAwait(false) is { } message)
        {
            cancellation.ThrowIfCancellationRequested();
            yield return message;
        }
    }
}
