using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sampan.Grpc.Serving;

namespace Sampan.Grpc;

/// <summary>
/// Binds handlers to the methods of a service descriptor. A method without a handler answers UNIMPLEMENTED. Handlers
/// run on the thread pool, many at the same time. A handler must observe <see cref="GrpcCall.Cancellation"/>, because a
/// deadline ends a call only through it. It throws <see cref="GrpcException"/> to answer with a status. Any other
/// exception is logged and answered with INTERNAL, without its text.
/// </summary>
internal sealed class GrpcServiceBuilder
{
    private readonly ServiceDescriptor _descriptor;
    private readonly Dictionary<string, MethodHandler> _handlers = new(StringComparer.Ordinal);
    private CallerCheck _callers;

    /// <summary>Creates a builder without handlers.</summary>
    /// <param name="descriptor">The service, from generated code (<c>XyzReflection.Descriptor.Services</c>).</param>
    /// <param name="callers">Decides who may call the methods.</param>
    public GrpcServiceBuilder(ServiceDescriptor descriptor, CallerCheck callers)
    {
        ArgumentNullException.ThrowIfNull(descriptor);
        _descriptor = descriptor;
        _callers = callers;
    }

    /// <summary>Creates a builder for methods that anyone may call.</summary>
    public GrpcServiceBuilder(ServiceDescriptor descriptor)
        : this(descriptor, Anyone)
    {
    }

    /// <summary>Accepts every caller.</summary>
    public static CallerCheck Anyone { get; } = _ => default;

    /// <summary>Decides who may call the methods that are added after this call.</summary>
    public GrpcServiceBuilder For(CallerCheck callers)
    {
        _callers = callers;
        return this;
    }

    /// <summary>
    /// Replaces the limit for the nested messages and list entries in the requests of an added method, and its error.
    /// </summary>
    public GrpcServiceBuilder LimitElements(string method, long max, Func<GrpcException> refusal)
    {
        _handlers[method].ElementLimit = (max, refusal);
        return this;
    }

    /// <summary>
    /// Lets added unary methods refuse the excess of an overload before a request is parsed, and without throwing an
    /// exception. Each of these costs more than the rest of a refusal. The handlers still enter the gate.
    /// </summary>
    public GrpcServiceBuilder RefuseEarly(Predicate<string> refuses, GrpcException refusal, params string[] methods)
    {
        Array.ForEach(methods, method => _handlers[method].Writes = (refuses, refusal));
        return this;
    }

    /// <summary>Adds a method with one request message and one response message.</summary>
    /// <exception cref="ArgumentException">
    /// The service has no such method, or the method is streaming, has other message types or already has a handler.
    /// </exception>
    public GrpcServiceBuilder Unary<TRequest, TResponse>(
        string method,
        Func<TRequest, GrpcCall, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage
        where TResponse : class, IMessage
    {
        ArgumentNullException.ThrowIfNull(handler);
        var found = Find(method);
        RequireUnary(found);
        RequireTypes(found, (typeof(TRequest), typeof(TResponse)));
        return Add(new UnaryHandler<TRequest, TResponse>(found, handler));
    }

    /// <summary>
    /// Adds a method with one request message and one response message, both as encoded protobuf messages. The bytes of
    /// the request belong to the handler, which may keep them. The bytes of the response must not change after they are
    /// returned.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The service has no such method, or the method is streaming or already has a handler.
    /// </exception>
    public GrpcServiceBuilder RawUnary(
        string method,
        Func<ReadOnlyMemory<byte>, GrpcCall, ValueTask<ReadOnlyMemory<byte>>> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        var found = Find(method);
        RequireUnary(found);
        return Add(new RawUnaryHandler(found, handler));
    }

    /// <summary>
    /// Adds a streaming method. If the method has a single request, the handler reads one message; if it has a single
    /// response, the handler writes one. The call ends when the handler's task ends.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The service has no such method, or the method has other message types or already has a handler.
    /// </exception>
    public GrpcServiceBuilder Streaming<TRequest, TResponse>(
        string method,
        Func<GrpcStreamReader<TRequest>, GrpcStreamWriter<TResponse>, GrpcCall, Task> handler)
        where TRequest : class, IMessage
        where TResponse : class, IMessage
    {
        ArgumentNullException.ThrowIfNull(handler);
        var found = Find(method);
        RequireTypes(found, (typeof(TRequest), typeof(TResponse)));
        return Add(new StreamingHandler<TRequest, TResponse>(found, handler));
    }

    /// <summary>Creates the service with the added handlers.</summary>
    public GrpcServiceDefinition Build()
    {
        var handlers = new List<MethodHandler>(_descriptor.Methods.Count);
        foreach (var method in _descriptor.Methods)
        {
            handlers.Add(_handlers.TryGetValue(method.Name, out var given) ? given : new MissingHandler(method));
        }

        return new GrpcServiceDefinition(_descriptor, handlers);
    }

    private GrpcServiceBuilder Add(MethodHandler handler)
    {
        handler.Callers = _callers;
        if (!_handlers.TryAdd(handler.Name, handler))
        {
            throw new ArgumentException($"method is {handler.Name}, which already has a handler.", nameof(handler));
        }

        return this;
    }

    private MethodDescriptor Find(string method) =>
        _descriptor.FindMethodByName(method)
        ?? throw new ArgumentException(
            $"method is '{method}'; {_descriptor.FullName} has no such method.",
            nameof(method));

    private static void RequireUnary(MethodDescriptor method)
    {
        if (method.IsClientStreaming || method.IsServerStreaming)
        {
            throw new ArgumentException(
                $"method is {method.FullName}, which is a streaming method; use Streaming for it.",
                nameof(method));
        }
    }

    private static void RequireTypes(MethodDescriptor method, (Type Request, Type Response) given)
    {
        if (method.InputType.ClrType != given.Request || method.OutputType.ClrType != given.Response)
        {
            throw new ArgumentException(
                $"The handler of {method.FullName} takes {given.Request} and returns {given.Response}; the method has "
                + $"{method.InputType.FullName} and {method.OutputType.FullName}.",
                nameof(given));
        }
    }
}
