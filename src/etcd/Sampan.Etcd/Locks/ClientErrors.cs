using Google.Protobuf;
using Sampan.Grpc;

namespace Sampan.Etcd.Locks;

/// <summary>
/// etcd's services for locks and elections call its other services as a client, and return the errors of that client
/// without their codes.
/// </summary>
internal static class ClientErrors
{
    /// <summary>Adds a method whose errors about the request have the code UNKNOWN, as in etcd.</summary>
    public static GrpcServiceBuilder WithoutCodes<TRequest, TResponse>(
        this GrpcServiceBuilder builder,
        string method,
        MessageParser<TRequest> parser,
        Func<TRequest, GrpcCall, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse> =>
        builder.Parsed<TRequest, TResponse>(method, parser, (request, call) => HideAsync(handler(request, call)));

    /// <summary>
    /// Checks the caller of such a method. It keeps no user, because the token can expire while the call waits.
    /// </summary>
    public static CallerCheck CallersOf(EtcdRequests requests) => async call =>
    {
        await HideAsync(requests.RequireCallerAsync(call)).ConfigureAwait(false);
        return null;
    };

    private static async ValueTask<T> HideAsync<T>(ValueTask<T> answer)
    {
        try
        {
            return await answer.ConfigureAwait(false);
        }
        catch (GrpcException exception) when (
            exception.Code is GrpcStatusCode.InvalidArgument or GrpcStatusCode.NotFound)
        {
            throw new GrpcException(GrpcStatusCode.Unknown, exception.Message, exception);
        }
    }
}
