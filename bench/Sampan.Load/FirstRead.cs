using Google.Protobuf;
using Grpc.Core;
using Sampan.Cli;
using Sampan.Protocol.Etcd;

namespace Sampan.Load;

/// <summary>Waits until a started server answers a linearizable read.</summary>
internal static class FirstRead
{
    private const int ReceiveBytesMax = 1 << 20;

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(10);

    /// <summary>Repeats the read until it succeeds. Fails if a member of this cluster has ended.</summary>
    public static async Task WaitAsync(
        ServerCluster? cluster, Uri endpoint, TimeProvider time, CancellationToken cancellation)
    {
        using var channel = GrpcClient.Connect(endpoint, ReceiveBytesMax);
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("k") };
        while (true)
        {
            try
            {
                await channel.CallAsync<RangeRequest, RangeResponse>(
                    request, new CallOptions(cancellationToken: cancellation));
                return;
            }
            catch (RpcException)
            {
                cluster?.RequireRunning();
                await Task.Delay(_interval, time, cancellation);
            }
        }
    }
}
