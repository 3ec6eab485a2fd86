using System.Net.Security;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Connections;
using Sampan.Protocol.Etcd;

namespace Sampan.Cli;

/// <summary>Calls the API of a store, or of any other etcd v3 server.</summary>
internal static class GrpcClient
{
    /// <summary>
    /// A channel over one HTTP/2 connection. It connects with the first call, and again with the next call after the
    /// connection was lost. It never uses a proxy.
    /// </summary>
    /// <param name="endpoint">Scheme, host and port of the server.</param>
    /// <param name="receiveBytesMax">The largest response in bytes.</param>
    /// <param name="tls">Certificates for an endpoint with https. Null: the authorities of the system.</param>
    public static GrpcChannel Connect(Uri endpoint, int receiveBytesMax, SslClientAuthenticationOptions? tls = null) =>
        EtcdChannel.Create(endpoint, tls, receiveBytesMax, EtcdChannel.PingInterval);

    /// <summary>Calls the unary method of etcd's API that takes this request.</summary>
    /// <exception cref="RpcException">The call failed; <see cref="ReasonOf"/> says why.</exception>
    public static Task<TResponse> CallAsync<TRequest, TResponse>(
        this GrpcChannel channel, TRequest request, CallOptions options)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        channel.CreateCallInvoker()
            .AsyncUnaryCall(EtcdMethod<TRequest, TResponse>.Known, host: null, options, request).ResponseAsync;

    /// <summary>Calls the method of etcd's API that takes this request and answers with a stream.</summary>
    public static AsyncServerStreamingCall<TResponse> Stream<TRequest, TResponse>(
        this GrpcChannel channel, TRequest request, CallOptions options)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        channel.CreateCallInvoker()
            .AsyncServerStreamingCall(EtcdMethod<TRequest, TResponse>.Known, host: null, options, request);

    /// <summary>
    /// Why a call failed, in one sentence: the text of the server, or what prevented that the server answered.
    /// </summary>
    public static string ReasonOf(RpcException failure)
    {
        var status = failure.Status;
        for (var cause = status.DebugException; cause is not null; cause = cause.InnerException)
        {
            switch (cause)
            {
                case HttpProtocolException:
                    return $"The server aborted the call: {cause.Message}";
                case var _ when CallFailure.IsFailedHandshake(cause):
                    return "The server closed the connection before it answered: it may use TLS (https://), or require "
                        + "a certificate (--cert, --key).";
                case var _ when CallFailure.IsTlsRefusal(cause):
                    return $"Cannot connect to the server: {cause.Message.TrimEnd('.')}.";
                case TimeoutException:
                    return $"Cannot connect to the server: {cause.Message}";
            }
        }

        return status switch
        {
            { DebugException: HttpRequestException or HttpIOException } =>
                $"Cannot connect to the server: {status.DebugException.Message}",
            { StatusCode: StatusCode.DeadlineExceeded, Detail.Length: 0 } =>
                "The server did not answer in time.",
            _ => status.Detail,
        };
    }

    // Created once for each pair of types: a channel keeps data about every method object that it was called with.
    private static class EtcdMethod<TRequest, TResponse>
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        public static readonly Method<TRequest, TResponse> Known = Create(RpcReflection.Descriptor.Services
            .SelectMany(service => service.Methods)
            .Single(method => method.InputType.ClrType == typeof(TRequest)));

        private static Method<TRequest, TResponse> Create(MethodDescriptor method) => new(
            method.IsServerStreaming ? MethodType.ServerStreaming : MethodType.Unary,
            method.Service.FullName,
            method.Name,
            MarshallerOf<TRequest>(),
            MarshallerOf<TResponse>());

        private static Marshaller<T> MarshallerOf<T>()
            where T : class, IMessage<T>, new()
        {
            var parser = new MessageParser<T>(() => new T());
            return Marshallers.Create(message => message.ToByteArray(), parser.ParseFrom);
        }
    }
}
