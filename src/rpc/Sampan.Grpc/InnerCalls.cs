namespace Sampan.Grpc;

/// <summary>
/// Calls a unary method of this server with encoded messages, as the client of another call. Throws the
/// <see cref="GrpcException"/> that the client would get.
/// </summary>
internal delegate Task<ReadOnlyMemory<byte>> InnerCalls(string path, byte[] request, CancellationToken cancellation);
