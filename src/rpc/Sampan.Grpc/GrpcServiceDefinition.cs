using Google.Protobuf.Reflection;
using Sampan.Grpc.Serving;

namespace Sampan.Grpc;

/// <summary>A service with its handlers, created by <see cref="GrpcServiceBuilder"/>. Immutable.</summary>
internal sealed class GrpcServiceDefinition
{
    internal GrpcServiceDefinition(ServiceDescriptor descriptor, IReadOnlyList<MethodHandler> handlers)
    {
        Descriptor = descriptor;
        Handlers = handlers;
    }

    /// <summary>The descriptor of the service, which clients can get through reflection.</summary>
    public ServiceDescriptor Descriptor { get; }

    internal IReadOnlyList<MethodHandler> Handlers { get; }

    /// <summary>Returns the current numbers of calls of all methods, for metrics. Thread-safe.</summary>
    public IReadOnlyList<GrpcMethodCalls> CountCalls() =>
    [
        .. Handlers.Select(handler => new GrpcMethodCalls
        {
            Service = handler.Descriptor.Service.FullName,
            Method = handler.Name,
            Kind = KindOf(handler.Descriptor),
            Started = handler.Counts.Started,
            Ended =
            [
                .. Enum.GetValues<GrpcStatusCode>()
                    .Select(code => KeyValuePair.Create(code, handler.Counts.Ended(code)))
                    .Where(count => count.Value > 0),
            ],
            Durations = handler.Counts.Durations,
            DurationSum = handler.Counts.DurationSum,
            ReceivedBytes = handler.Counts.ReceivedBytes,
            SentBytes = handler.Counts.SentBytes,
        }),
    ];

    private static string KindOf(MethodDescriptor method) => (method.IsClientStreaming, method.IsServerStreaming) switch
    {
        (false, false) => "unary",
        (true, false) => "client_stream",
        (false, true) => "server_stream",
        _ => "bidi_stream",
    };
}
