using Grpc.Core;

namespace Sampan.Discovery.Tests;

/// <summary>A gRPC client as the official tools generate it.</summary>
internal sealed class PaymentsClient(CallInvoker invoker)
{
    public const string Path = "/test.Payments/Pay";

    private static readonly Method<string, string> _pay = new(
        MethodType.Unary, "test.Payments", "Pay", Marshallers.StringMarshaller, Marshallers.StringMarshaller);

    /// <summary>Returns the port of the instance that has answered.</summary>
    public async Task<string> PayAsync(CallOptions options = default) => await Pay(options);

    /// <summary>Begins that call.</summary>
    public AsyncUnaryCall<string> Pay(CallOptions options = default) =>
        invoker.AsyncUnaryCall(_pay, host: null, options, "10");
}
