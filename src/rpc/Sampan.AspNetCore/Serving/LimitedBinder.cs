using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Sampan.Serving;

/// <summary>
/// Binds the methods of a service with parsers that limit the elements of a request. ASP.NET Core authorizes the caller
/// before it calls a parser.
/// </summary>
internal sealed class LimitedBinder(ServiceBinderBase binder, ServiceDescriptor service) : ServiceBinderBase
{
    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) =>
        binder.AddMethod(Limit(method), handler);

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler) =>
        binder.AddMethod(Limit(method), handler);

    private Method<TRequest, TResponse> Limit<TRequest, TResponse>(Method<TRequest, TResponse> method)
    {
        var type = service.FindMethodByName(method.Name).InputType;
        var parser = MessageElements.ParserOf(type);
        var requests = Marshallers.Create(method.RequestMarshaller.ContextualSerializer, received =>
        {
            var message = received.PayloadAsReadOnlySequence();
            return MessageElements.Exceed(type, message, MessageElements.DefaultMax)
                ? throw new RpcException(new Status(StatusCode.InvalidArgument, MessageElements.Explain(type)))
                : (TRequest)parser.ParseFrom(message);
        });
        return new(method.Type, method.ServiceName, method.Name, requests, method.ResponseMarshaller);
    }
}
