using Sampan.Answers;
using Sampan.Base;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions;
using Sampan.Wire;

namespace Sampan.Server.KeyValues;

/// <summary>The service <c>Kv</c>, for programs in other languages than those of .NET.</summary>
internal sealed class KvService(KeyValueRequests requests, KeyRights rights)
{
    /// <summary>Builds the service.</summary>
    public GrpcServiceDefinition Build() => new GrpcServiceBuilder(
            KvReflection.Descriptor.Services[0], rights.RequireUserAsync)
        .Unary<GetRequest, GetResponse>("Get", (request, call) => AnswerAsync(
            call, [new(KeyRange.Of(request.Key.Span), IsWrite: false)], ended => requests.GetAsync(request, ended)))
        .Unary<ScanRequest, ScanResponse>("Scan", (request, call) => AnswerAsync(
            call,
            [new(KeyValueRequests.RangeOf(request), IsWrite: false)],
            ended => requests.ScanAsync(request, ended)))
        .Unary<WriteRequest, WriteResponse>("Write", (request, call) => AnswerAsync(
            call, request.Operations.SelectMany(KeysOf), ended => requests.WriteAsync(request, ended)))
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
            throw GroupService.Convert(new FailedCall(exception), exception);
        }
    }
}
