using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sampan.Grpc.Wire;

namespace Sampan.Grpc.Serving;

/// <summary>Answers the calls of one method.</summary>
internal abstract class MethodHandler
{
    // The descriptor of a raw method can have no parser.
    private MessageParser? _parser;

    protected MethodHandler(MethodDescriptor method)
    {
        Name = method.Name;
        FullName = $"{method.Service.FullName}/{method.Name}";
        Path = "/" + FullName;
        Descriptor = method;
        ElementLimit = (
            MessageElements.DefaultMax,
            () => new(GrpcStatusCode.InvalidArgument, MessageElements.Explain(method.InputType)));
    }

    public CallerCheck Callers { get; set; } = GrpcServiceBuilder.Anyone;

    public (long Max, Func<GrpcException> Refusal) ElementLimit { get; set; }

    /// <summary>Whether a write of a connection would be refused now, and the answer then.</summary>
    public (Predicate<string> Refuses, GrpcException Refusal)? Writes { get; set; }

    public MethodDescriptor Descriptor { get; }

    public CallCounts Counts { get; } = new();

    public string Name { get; }

    public string FullName { get; }

    public string Path { get; }

    /// <summary>Whether calls can last long. They are ended when the server stops.</summary>
    public virtual bool IsStreaming => false;

    /// <summary>Answers a call completely, with a response or a status. Never throws.</summary>
    public abstract Task InvokeAsync(GrpcCall call);

    /// <summary>Parses a request within the limit of elements.</summary>
    public T Parse<T>(in ReadOnlySequence<byte> message)
        where T : class, IMessage =>
        MessageFraming.Decode<T>(_parser ??= MessageElements.ParserOf(Descriptor.InputType), Limit(message));

    /// <summary>Returns a request, or throws if it has too many elements.</summary>
    protected ReadOnlySequence<byte> Limit(in ReadOnlySequence<byte> message) =>
        MessageElements.Exceed(Descriptor.InputType, message, ElementLimit.Max)
            ? throw ElementLimit.Refusal()
            : message;
}
