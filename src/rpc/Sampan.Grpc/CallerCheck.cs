namespace Sampan.Grpc;

/// <summary>
/// Returns the <see cref="GrpcCall.Caller"/> of a call, or refuses the call with a <see cref="GrpcException"/>. It runs
/// before the request is read. It runs again after a request that arrives later, and after each message of a stream,
/// so that a caller cannot keep a lost right by holding a call open.
/// </summary>
internal delegate ValueTask<object?> CallerCheck(GrpcCall call);
