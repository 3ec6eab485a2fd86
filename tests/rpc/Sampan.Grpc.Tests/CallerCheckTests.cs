using Sampan.Grpc.Tests.Fixture;
using Sampan.Grpc.Tests.Protos;
using Sampan.Testing;
using Sampan.TestSupport.Network;

namespace Sampan.Grpc.Tests;

/// <summary>Tests when a refused caller gets its status.</summary>
[Trait("Level", "Slow")]
public sealed class CallerCheckTests
{
    /// <summary>curl reports only an error of HTTP/2 if its stream is reset while it sends.</summary>
    [Fact]
    public async Task A_body_with_a_length_is_awaited_for_a_limited_time()
    {
        var time = new ManualTime();
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot.For(_ => throw new GrpcException(GrpcStatusCode.Unauthenticated, "no user"))
                .Unary<Phrase, Phrase>("Say", (request, _) => new(request)),
            time);
        await using var client = await Http2Connection.OpenAsync(server.Address);
        var headers = Http2Connection.CallHeaders("Say", KeyValuePair.Create("content-length", "9"));
        await client.SendHeadersAsync(1, headers);
        await client.SendHeadersAsync(3, headers);
        var (complete, stalled) = (client.ReadAnswerAsync(1), client.ReadAnswerAsync(3));

        await client.SendHeadersAsync(5, Http2Connection.CallHeaders("Say"));
        Assert.Equal("16", (await client.ReadAnswerAsync(5)).Headers["grpc-status"]);
        await client.PingAsync();
        Assert.False(complete.IsCompleted || stalled.IsCompleted);

        await client.SendDataAsync(1, new byte[9], endsStream: true);
        Assert.Equal("16", (await complete).Headers["grpc-status"]);
        while (!stalled.IsCompleted)
        {
            time.Advance(TimeSpan.FromMinutes(1));
            await client.PingAsync();
        }

        Assert.Equal("16", (await stalled).Headers["grpc-status"]);
    }
}
