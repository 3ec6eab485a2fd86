using Sampan.Grpc;
using Sampan.Grpc.Responses;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Regions;

namespace Sampan.Server.KeyValues;

/// <summary>
/// Runs one request for keys or for a group within the budget of responses and the gate of writes. A refusal is a
/// <see cref="RaftException"/> with <see cref="RaftErrorCode.Busy"/>.
/// </summary>
/// <param name="response">The reservation for the response.</param>
/// <param name="caller">The client.</param>
internal readonly struct ClientLimits(ResponseLease response, WriteCaller caller)
{
    /// <summary>Runs a read, which may be repeated.</summary>
    public async Task<T> ReadAsync<T>(
        int expectedBytes, Func<Task<T>> read, Func<T, long> measure, CancellationToken cancellation)
        where T : class =>
        await response.ReadAsync(expectedBytes, read, measure, cancellation).ConfigureAwait(false)
            ?? throw Refuse(ResponseLease.Refusal);

    /// <summary>Reserves memory for the previous values that a write returns.</summary>
    public async ValueTask ExpectValuesAsync(int values, CancellationToken cancellation)
    {
        var bytes = RegionDemands.BytesOfValues(values);
        if (values > 0 && !await response.ExpectAsync(bytes, ResponseKind.Write, cancellation).ConfigureAwait(false))
        {
            throw Refuse(ResponseLease.Refusal);
        }
    }

    /// <summary>Waits until a write may be proposed.</summary>
    public async ValueTask<WriteTicket> EnterAsync(WriteGate gate, int sizeBytes, CancellationToken cancellation) =>
        await gate.EnterAsync(caller, sizeBytes, cancellation).ConfigureAwait(false)
            ?? throw Refuse(WriteGate.Refusal);

    /// <summary>Returns the client of a call.</summary>
    public static WriteCaller CallerOf(GrpcCall call) => new(call.Connection, call.TimeLimit);

    /// <summary>Returns the failure of a request that had no effect.</summary>
    public static RaftException Refuse(string reason) => new(RaftErrorCode.Busy, RequestOutcome.NotApplied, reason);
}
