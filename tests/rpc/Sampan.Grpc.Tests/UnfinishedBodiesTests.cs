using Sampan.Grpc.Tests.Fixture;
using Sampan.Grpc.Tests.Protos;
using Sampan.Testing;
using Sampan.TestSupport.Network;

namespace Sampan.Grpc.Tests;

/// <summary>Tests that incomplete requests use a limited number of bytes for a limited time.</summary>
[Trait("Level", "Slow")]
public sealed class UnfinishedBodiesTests
{
    private const int BodyBytes = 30_000;

    private static readonly GrpcServerOptions _limits = new()
    {
        ReceiveBytesMax = 40_000,
        BodyBytesMax = 100_000,
        ConnectionBodyBytesMax = 70_000,
    };

    [Fact]
    public async Task Incomplete_messages_of_streams_count_too()
    {
        await using var server = await ParrotServer.StartEchoAsync(limits: _limits);
        await using var one = await Http2Connection.OpenAsync(server.Address);

        await BeginAsync(one, 1, "Chat");
        await BeginAsync(one, 3, "Chat");
        await BeginAsync(one, 5, "Chat");

        await RefuseOneAsync(one, 1, 3, 5);
    }

    [Fact]
    public async Task A_connection_and_all_connections_hold_so_many_bytes_and_no_more()
    {
        await using var server = await ParrotServer.StartEchoAsync(limits: _limits);
        await using var one = await Http2Connection.OpenAsync(server.Address);
        await BeginAsync(one, 1);
        await BeginAsync(one, 3);
        await BeginAsync(one, 5);
        var held = await RefuseOneAsync(one, 1, 3, 5);

        await using var two = await Http2Connection.OpenAsync(server.Address);
        await BeginAsync(two, 1);
        await BeginAsync(two, 3);
        await RefuseOneAsync(two, 1, 3);

        // Small requests are accepted, and a request that ends releases its bytes.
        await two.SendHeadersAsync(5, Http2Connection.CallHeaders("Say"));
        await two.SendMessageAsync(5, [0x10, 7]);
        Assert.Equal("0", (await two.ReadAnswerAsync(5)).Headers["grpc-status"]);
        await one.SendDataAsync(held, [0], endsStream: true);
        await one.ReadAnswerAsync(held);
        await BeginAsync(two, 7);
        await two.SendDataAsync(7, [0], endsStream: true);
        Assert.Equal("13", (await two.ReadAnswerAsync(7)).Headers["grpc-status"]);
    }

    [Fact]
    public async Task A_connection_that_breaks_gives_back_what_it_held()
    {
        await using var server = await ParrotServer.StartEchoAsync(limits: _limits);
        await using (var gone = await Http2Connection.OpenAsync(server.Address))
        {
            await BeginAsync(gone, 1);
            await BeginAsync(gone, 3);
        }

        await using var other = await Http2Connection.OpenAsync(server.Address);
        for (var stream = 1; ; stream += 2)
        {
            // The server may notice the closed connection later than this request.
            await BeginAsync(other, stream);
            await BeginAsync(other, stream += 2);
            await other.SendDataAsync(stream - 2, [0], endsStream: true);
            await other.SendDataAsync(stream, [0], endsStream: true);
            var first = await other.ReadAnswerAsync(stream - 2);
            var second = await other.ReadAnswerAsync(stream);
            if (first.Headers["grpc-status"] == "13" && second.Headers["grpc-status"] == "13")
            {
                return;
            }
        }
    }

    [Theory]
    [InlineData("Say")]
    [InlineData("Chat")]
    public async Task A_request_must_come_in_time(string method)
    {
        var time = new ManualTime();
        await using var server = await ParrotServer.StartEchoAsync(time, limits: _limits);
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        await BeginAsync(connection, 1, method);
        var answer = connection.ReadAnswerAsync(1);
        while (!answer.IsCompleted)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            await connection.PingAsync();
        }

        var headers = (await answer).Headers;
        Assert.Equal("4", headers["grpc-status"]);
        Assert.Equal("sampan: the request was not received within 00:01:00", headers["grpc-message"]);
        Assert.Empty(server.Logs);
    }

    [Fact]
    public async Task One_call_too_many_is_refused_and_the_next_may_come()
    {
        await using var server = await ParrotServer.StartEchoAsync(
            limits: _limits with { CallsMax = 2, RefusalTrailers = [new("outcome", "none")] });
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        await connection.SendHeadersAsync(1, Http2Connection.CallHeaders("Say"));
        await connection.SendHeadersAsync(3, Http2Connection.CallHeaders("Chat"));
        await connection.PingAsync();
        await connection.SendHeadersAsync(5, Http2Connection.CallHeaders("Say"));
        var refused = await connection.ReadAnswerAsync(5);
        Assert.Equal(("8", "none"), (refused.Headers["grpc-status"], refused.Headers["outcome"]));
        await connection.SendMessageAsync(1, []);
        await connection.ReadAnswerAsync(1);
        for (var stream = 7; stream < 47; stream += 4)
        {
            // Calls of methods without a handler count only until they are answered.
            await connection.SendHeadersAsync(stream, Http2Connection.CallHeaders("Forget"));
            await connection.SendMessageAsync(stream, []);
            Assert.Equal("12", (await connection.ReadAnswerAsync(stream)).Headers["grpc-status"]);
            await connection.SendHeadersAsync(stream + 2, Http2Connection.CallHeaders("Say"));
            await connection.SendMessageAsync(stream + 2, []);
            Assert.Equal("0", (await connection.ReadAnswerAsync(stream + 2)).Headers["grpc-status"]);
        }
    }

    // Sends all bytes except the last one, in a frame that fits into the initial window.
    private static async Task BeginAsync(Http2Connection connection, int stream, string method = "Say")
    {
        var body = Http2Connection.Prefixed(new byte[BodyBytes])[..^1];
        await connection.SendHeadersAsync(stream, Http2Connection.CallHeaders(method));
        await connection.SendDataAsync(stream, body[..15_000], endsStream: false);
        await connection.SendDataAsync(stream, body[15_000..], endsStream: false);
        await connection.PingAsync();
    }

    // The server handles the requests of a connection in parallel, so any of them can be the one too many. Returns
    // another one.
    private static async Task<int> RefuseOneAsync(Http2Connection connection, params int[] streams)
    {
        var answers = streams.Select(connection.ReadAnswerAsync).ToArray();
        var refused = await Task.WhenAny(answers);
        var answer = await refused;
        Assert.Equal("8", answer.Headers["grpc-status"]);
        Assert.Equal(
            "sampan: too many bytes of requests are under way; send fewer at a time", answer.Headers["grpc-message"]);
        return streams.First(stream => answers[Array.IndexOf(streams, stream)] != refused);
    }
}
