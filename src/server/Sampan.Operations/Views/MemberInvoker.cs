using Grpc.Core;

namespace Sampan.Operations.Views;

/// <summary>Lets an <see cref="EtcdConnection"/> call the member in whose process it runs.</summary>
/// <param name="send">Calls a method by its path with encoded messages. Throws an <see cref="RpcException"/>.</param>
internal sealed class MemberInvoker(Func<string, byte[], CancellationToken, Task<byte[]>> send) : CallInvoker
{
    /// <inheritdoc/>
    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        return new(CallAsync(), Task.FromResult(Metadata.Empty), () => Status.DefaultSuccess, () => [], () => { });

        async Task<TResponse> CallAsync()
        {
            var bytes = method.RequestMarshaller.Serializer(request);
            var response = await send(method.FullName, bytes, options.CancellationToken);
            return method.ResponseMarshaller.Deserializer(response);
        }
    }

    /// <inheritdoc/>
    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        throw Refuse(method);

    /// <inheritdoc/>
    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        throw Refuse(method);

    /// <inheritdoc/>
    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => throw Refuse(method);

    /// <inheritdoc/>
    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => throw Refuse(method);

    private static RpcException Refuse(IMethod method) =>
        new(new Status(StatusCode.Unimplemented, $"A view can make only unary calls, not {method.FullName}."));
}
