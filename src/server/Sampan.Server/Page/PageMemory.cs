using Sampan.Grpc;
using Sampan.Grpc.Responses;

namespace Sampan.Server.Page;

/// <summary>Reserves the memory of the console's responses.</summary>
internal static class PageMemory
{
    // A request can change data, so it runs only once. A larger response is counted when it is sent.
    private const int ExpectedBytes = 1024 * 1024;

    /// <summary>Waits until the budget of responses has room for a view, before the view is read.</summary>
    public static async ValueTask ReserveAsync(GrpcCall call)
    {
        if (!await call.Response.ExpectAsync(ExpectedBytes, ResponseKind.Read, call.Cancellation).ConfigureAwait(false))
        {
            throw new GrpcException(GrpcStatusCode.ResourceExhausted, $"sampan: {ResponseLease.Refusal}");
        }
    }
}
