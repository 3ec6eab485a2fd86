using Sampan.Grpc.Tests.Fixture;
using Sampan.Grpc.Tests.Protos;
using Sampan.TestSupport.Network;

namespace Sampan.Grpc.Tests;

/// <summary>Tests that calls are accepted with the headers that proxies and gRPC clients send.</summary>
[Trait("Level", "Slow")]
public sealed class RequestHeaderTests
{
    /// <summary>A proxy that ends TLS sends the scheme of its client over a connection without TLS.</summary>
    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task The_scheme_may_be_that_of_the_client_of_a_proxy(string scheme)
    {
        await using var server = await ParrotServer.StartEchoAsync();
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        var headers = Http2Connection.CallHeaders("Say");
        headers[1] = new(":scheme", scheme);
        await connection.SendHeadersAsync(1, headers);
        await connection.SendMessageAsync(1, []);
        Assert.Equal("0", (await connection.ReadAnswerAsync(1)).Headers.GetValueOrDefault("grpc-status"));
    }

    /// <summary>gRPC allows every byte above 0x7f in a value, even if the bytes are not UTF-8.</summary>
    [Theory]
    [InlineData("J\u00fcrgen")]
    [InlineData("\u0080\u00ff")]
    public async Task A_value_need_not_be_utf_8(string value)
    {
        string? received = null;
        await using var server = await ParrotServer.StartAsync(parrot => parrot.Unary<Phrase, Phrase>(
            "Say",
            (request, call) =>
            {
                call.TryGetMetadata("x-user", out received);
                return new(request);
            }));
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        var headers = Http2Connection.CallHeaders("Say", KeyValuePair.Create("x-user", value));
        await connection.SendBlockAsync(1, new HpackEncoder().Encode(headers));
        await connection.SendMessageAsync(1, []);
        Assert.Equal("0", (await connection.ReadAnswerAsync(1)).Headers.GetValueOrDefault("grpc-status"));
        Assert.Equal(value, received);
    }
}
