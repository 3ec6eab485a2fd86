using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Server.Gateways.Consul.Services;

namespace Sampan.Server.Gateways.Consul.Probes;

/// <summary>Asks a server for its health by gRPC, as grpc.health.v1 describes it.</summary>
internal static class GrpcProbe
{
    // The value of SERVING.
    private const int Serving = 1;

    // The request has only a text and the response only a number, as these types have.
    private static readonly Method<StringValue, Int32Value> _check = new(
        MethodType.Unary,
        "grpc.health.v1.Health",
        "Check",
        Marshallers.Create(message => message.ToByteArray(), StringValue.Parser.ParseFrom),
        Marshallers.Create(message => message.ToByteArray(), Int32Value.Parser.ParseFrom));

    /// <summary>Sends the request on a new connection. Returns the state of the service and the reason.</summary>
    /// <param name="handler">The connection, which ends with this call.</param>
    /// <param name="probe">The request.</param>
    /// <param name="cancellation">Ends the request.</param>
    public static async Task<(string Status, string Output)> CheckAsync(
        HttpMessageHandler handler, Probe probe, CancellationToken cancellation)
    {
        using var channel = GrpcChannel.ForAddress(probe.GrpcServer, new GrpcChannelOptions
        {
            HttpHandler = handler,
            DisposeHttpClient = true,
            ThrowOperationCanceledOnCancellation = true,
        });
        try
        {
            var request = new StringValue { Value = probe.GrpcService };
            using var call = channel.CreateCallInvoker().AsyncUnaryCall(
                _check, host: null, new CallOptions(cancellationToken: cancellation), request);
            var health = await call.ResponseAsync.ConfigureAwait(false);
            return health.Value == Serving
                ? (CheckStatus.Passing, $"{probe.Address.Authority}: SERVING")
                : (CheckStatus.Critical, $"{probe.Address.Authority}: NOT_SERVING");
        }
        catch (RpcException exception)
        {
            return (
                CheckStatus.Critical,
                $"{probe.Address.Authority}: {exception.StatusCode}, {exception.Status.Detail}");
        }
    }
}
