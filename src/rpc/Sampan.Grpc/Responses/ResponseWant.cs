namespace Sampan.Grpc.Responses;

/// <summary>A reservation that a lease asks for. An estimate is for a request that has not run yet.</summary>
internal readonly record struct ResponseWant(long SizeBytes, ResponseKind Kind, bool IsEstimate);
