using Google.Protobuf;
using Sampan.Answers;
using Sampan.Base;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Regions;
using Sampan.Wire;

namespace Sampan.Server.KeyValues;

/// <summary>The service <c>Kv</c>, for programs in other languages than those of .NET.</summary>
internal sealed class ServerKvService(KeyValueRequests requests, KeyRights rights, WriteGate writes)
{
    /// <summary>Builds the service.</summary>
    public GrpcServiceDefinition Build() => new GrpcServiceBuilder(
            KvReflection.Descriptor.Services[0], rights.RequireUserAsync)
        .Unary<GetRequest, GetResponse>("Get", (request, call) => AnswerAsync(
            call,
            [new(KeyRange.Of(request.Key.Span), IsWrite: false)],
            ended => ReadAsync(call, expectedBytes: 0, () => requests.GetAsync(request, ended))))
        .Unary<ScanRequest, ScanResponse>("Scan", (request, call) => AnswerAsync(
            call,
            [new(KeyValueRequests.RangeOf(request), IsWrite: false)],
            ended => ReadAsync(
                call, request.CountOnly ? 0 : RegionDemands.PageBytes, () => requests.ScanAsync(request, ended))))
        .Unary<WriteRequest, WriteResponse>("Write", (request, call) => AnswerAsync(
            call, request.Operations.SelectMany(KeysOf), ended => WriteAsync(request, call, ended)))
        .Streaming<WatchRequest, WatchResponse>("Watch", WatchAsync)
        .RefuseEarly(writes.Refuses, Convert(ClientLimits.Refuse(WriteGate.Refusal)), "Write")
        .Build();

    private static IEnumerable<RequestedKeys> KeysOf(Operation operation)
    {
        var key = KeyRange.Of(operation.Key.Span);
        if (WireOperations.Writes(operation))
        {
            yield return new RequestedKeys(key, IsWrite: true);
        }

        if (WireOperations.Reads(operation))
        {
            yield return new RequestedKeys(key, IsWrite: false);
        }
    }

    private static Task<TResponse> ReadAsync<TResponse>(GrpcCall call, int expectedBytes, Func<Task<TResponse>> read)
        where TResponse : class, IMessage =>
        new ClientLimits(call.Response, ClientLimits.CallerOf(call))
            .ReadAsync(expectedBytes, read, static response => response.CalculateSize(), call.Cancellation);

    private static GrpcException Convert(RaftException failure) =>
        ServerGroupService.Convert(new FailedCall(failure), failure);

    private async Task<WriteResponse> WriteAsync(WriteRequest request, GrpcCall call, CancellationToken ended)
    {
        var limits = new ClientLimits(call.Response, ClientLimits.CallerOf(call));
        await limits.ExpectValuesAsync(request.Operations.Count(one => one.ReturnPrevious), ended)
            .ConfigureAwait(false);
        using var ticket = await limits.EnterAsync(writes, request.CalculateSize(), ended).ConfigureAwait(false);
        var response = await requests.WriteAsync(request, ended).ConfigureAwait(false);
        ticket.Succeed();
        return response;
    }

    private async Task WatchAsync(
        GrpcStreamReader<WatchRequest> messages, GrpcStreamWriter<WatchResponse> responses, GrpcCall call)
    {
        var request = await messages.ReadAsync().ConfigureAwait(false) ?? new WatchRequest();
        try
        {
            var keys = KeyValueRequests.RangeOf(request);
            await rights.CheckWatchAsync(call, keys).ConfigureAwait(false);
            await requests.WatchAsync(keys, read => SendAsync(keys, read), call.Cancellation).ConfigureAwait(false);
        }
        catch (RaftException exception)
        {
            throw Convert(exception);
        }

        async Task SendAsync(KeyRange keys, Func<Task<WatchResponse>> read)
        {
            using var lease = call.OpenLease();
            var response = await new ClientLimits(lease, ClientLimits.CallerOf(call))
                .ReadAsync(expectedBytes: 0, read, static one => one.CalculateSize(), call.Cancellation)
                .ConfigureAwait(false);
            await rights.CheckWatchAsync(call, keys).ConfigureAwait(false);
            await responses.WriteAsync(response).ConfigureAwait(false);
        }
    }

    private async ValueTask<TResponse> AnswerAsync<TResponse>(
        GrpcCall call, IEnumerable<RequestedKeys> keys, Func<CancellationToken, Task<TResponse>> answer)
    {
        rights.Check(call, keys);
        try
        {
            return await answer(call.Cancellation).ConfigureAwait(false);
        }
        catch (RaftException exception)
        {
            throw Convert(exception);
        }
    }
}
