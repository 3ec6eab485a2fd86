namespace Sampan.Load.Overload;

/// <summary>The calls of one connection.</summary>
/// <param name="Path">The path of the gRPC method.</param>
/// <param name="Requests">The encoded requests, which are sent in turn.</param>
/// <param name="Rate">The calls per second; infinite if each call waits for the end of another.</param>
/// <param name="OpenMax">The largest number of open calls.</param>
internal sealed record CallLoad(string Path, IReadOnlyList<ReadOnlyMemory<byte>> Requests, double Rate, int OpenMax);
