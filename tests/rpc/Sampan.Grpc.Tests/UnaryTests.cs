using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Grpc.Tests.Fixture;
using Sampan.Grpc.Tests.Protos;
using Sampan.TestSupport.Network;

namespace Sampan.Grpc.Tests;

/// <summary>Tests calls with one message in each direction, and all ways in which they can fail.</summary>
public sealed class UnaryTests
{
    private const string Service = "sampan.grpc.test.Parrot";

    /// <summary>
    /// Messages of all sizes arrive unchanged. Small ones are sent in one block, large ones in several.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2048)]
    [InlineData(5000)]
    [InlineData(200_000)]
    public async Task A_typed_handler_answers(int sizeBytes)
    {
        await using var server = await ParrotServer.StartEchoAsync();
        using var channel = server.Open();
        var request = new Phrase { Payload = ByteString.CopyFrom(new byte[sizeBytes]) };
        Assert.Equal(request, await SayAsync(channel, request));
    }

    /// <summary>A raw handler gets exactly the bytes of the message, and can keep them.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(200_000)]
    public async Task A_raw_handler_passes_bytes(int sizeBytes)
    {
        ReadOnlyMemory<byte> kept = default;
        await using var server = await ParrotServer.StartAsync(parrot => parrot.RawUnary("Say", (request, _) =>
        {
            kept = request;
            return new(request);
        }));
        using var channel = server.Open();
        var sent = new byte[sizeBytes];
        new Random(sizeBytes).NextBytes(sent);
        Assert.Equal(sent, await SayRawAsync(channel, sent));
        await SayRawAsync(channel, new byte[sizeBytes]);
        Assert.Equal(sent.Length, kept.Length);
    }

    /// <summary>The call counts of a service include every call, by status.</summary>
    [Fact]
    public async Task Calls_are_counted_by_status()
    {
        GrpcServiceDefinition? service = null;
        await using var server = await ParrotServer.StartAsync(
            bound => bound.Unary<Phrase, Phrase>("Say", (request, _) => request.Payload.IsEmpty
                ? throw new GrpcException(GrpcStatusCode.NotFound, "nothing")
                : new(request)),
            built: definition => service = definition);
        using var channel = server.Open();
        await SayAsync(channel, new Phrase { Payload = ByteString.CopyFromUtf8("a") });
        await SayAsync(channel, new Phrase { Payload = ByteString.CopyFromUtf8("b") });
        await Assert.ThrowsAsync<RpcException>(() => SayAsync(channel, new Phrase()));
        var calls = Assert.Single(service?.CountCalls() ?? [], method => method.Method == "Say");
        Assert.Equal(("sampan.grpc.test.Parrot", "unary", 3), (calls.Service, calls.Kind, calls.Started));
        Assert.Equal(
            [KeyValuePair.Create(GrpcStatusCode.Ok, 2L), KeyValuePair.Create(GrpcStatusCode.NotFound, 1L)],
            calls.Ended);
    }

    /// <summary>The limit for concurrent calls is higher than 100, which is common for HTTP/2.</summary>
    [Fact]
    public async Task Calls_at_once_are_not_bound_to_a_hundred()
    {
        const int Calls = 300;
        var inside = 0;
        var allInside = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await ParrotServer.StartAsync(parrot => parrot.Unary<Phrase, Phrase>(
            "Say",
            async (request, _) =>
            {
                if (Interlocked.Increment(ref inside) == Calls)
                {
                    allInside.SetResult();
                }

                await allInside.Task;
                return request;
            }));
        using var channel = server.Open();
        var calls = Enumerable.Range(0, Calls).Select(i => SayAsync(channel, new Phrase { Times = i })).ToList();
        var answers = await Task.WhenAll(calls);
        Assert.Equal(Enumerable.Range(0, Calls), answers.Select(answer => answer.Times));
    }

    /// <summary>The client gets the status, its text with any characters, and its trailers.</summary>
    [Fact]
    public async Task A_status_arrives_with_text_and_trailers()
    {
        await using var server = await ParrotServer.StartAsync(parrot => parrot.Unary<Phrase, Phrase>(
            "Say",
            (_, _) => throw new GrpcException(GrpcStatusCode.NotFound, "100% 舢板\n")
            {
                Trailers = [new("left", "right")],
            }));
        using var channel = server.Open();
        var error = await Assert.ThrowsAsync<RpcException>(() => SayAsync(channel, new Phrase()));
        Assert.Equal(StatusCode.NotFound, error.StatusCode);
        Assert.Equal("100% 舢板\n", error.Status.Detail);
        Assert.Equal("right", error.Trailers.GetValue("left"));
        Assert.Empty(server.Logs);
    }

    /// <summary>The text of an unexpected exception is only in the log of the server.</summary>
    [Fact]
    public async Task An_unexpected_exception_is_logged_and_not_told()
    {
        await using var server = await ParrotServer.StartAsync(parrot => parrot.Unary<Phrase, Phrase>(
            "Say",
            (_, _) => throw new InvalidOperationException("secret")));
        using var channel = server.Open();
        var error = await Assert.ThrowsAsync<RpcException>(() => SayAsync(channel, new Phrase()));
        Assert.Equal(StatusCode.Internal, error.StatusCode);
        Assert.DoesNotContain("secret", error.Status.Detail, StringComparison.Ordinal);
        var line = Assert.Single(server.Logs);
        Assert.StartsWith("2000 ", line, StringComparison.Ordinal);
        Assert.EndsWith("secret", line, StringComparison.Ordinal);
    }

    /// <summary>
    /// A method without a handler, an unknown method and an unknown service are answered with UNIMPLEMENTED.
    /// </summary>
    [Theory]
    [InlineData("/sampan.grpc.test.Parrot/Forget", "sampan.grpc.test.Parrot/Forget is not supported yet")]
    [InlineData("/sampan.grpc.test.Parrot/Sing", "unknown method Sing for service sampan.grpc.test.Parrot")]
    [InlineData("/no.such.Service/Say", "unknown service no.such.Service")]
    [InlineData("/", "malformed method name: \"/\"")]
    public async Task What_is_not_served_is_unimplemented(string path, string text)
    {
        await using var server = await ParrotServer.StartEchoAsync();
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        var headers = Http2Connection.CallHeaders("Say");
        headers[2] = new(":path", path);
        await connection.SendHeadersAsync(1, headers);
        await connection.SendMessageAsync(1, []);
        var answer = await connection.ReadAnswerAsync(1);
        Assert.Equal("12", answer.Headers["grpc-status"]);
        Assert.Contains(text, answer.Headers["grpc-message"], StringComparison.Ordinal);
    }

    /// <summary>Binary metadata arrives as base64.</summary>
    [Fact]
    public async Task Metadata_reaches_the_handler()
    {
        var all = new Dictionary<string, string>(StringComparer.Ordinal);
        var isDark = true;
        await using var server = await ParrotServer.StartAsync(parrot => parrot.Unary<Phrase, Phrase>(
            "Say",
            (request, call) =>
            {
                all = new(call.Metadata, StringComparer.Ordinal);
                isDark = call.TryGetMetadata("dark", out _);
                return new(new Phrase { Text = call.Method });
            }));
        using var channel = server.Open();
        var headers = new Metadata { { "color", "green" }, { "key-bin", [1, 2, 3, 4] } };
        var answer = await SayAsync(channel, new Phrase(), headers);
        Assert.Equal("sampan.grpc.test.Parrot/Say", answer.Text);
        Assert.Equal("green", all["color"]);
        Assert.Equal("AQIDBA==", all["key-bin"]);
        Assert.False(isDark);
    }

    /// <summary>The error for a request above the limit contains both numbers.</summary>
    [Fact]
    public async Task A_request_that_is_too_large_is_refused()
    {
        await using var server = await ParrotServer.StartEchoAsync();
        using var channel = server.Open();
        var request = new byte[ParrotServer.ReceiveBytesMax + 1];
        var error = await Assert.ThrowsAsync<RpcException>(() => SayRawAsync(channel, request));
        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
        Assert.Equal("grpc: received message larger than max (262145 vs. 262144)", error.Status.Detail);
        Assert.Equal(new Phrase(), await SayAsync(channel, new Phrase()));
    }

    /// <summary>An invalid message is answered with INTERNAL, as gRPC specifies.</summary>
    [Fact]
    public async Task A_message_that_cannot_be_decoded_is_refused()
    {
        await using var server = await ParrotServer.StartEchoAsync();
        using var channel = server.Open();
        var error = await Assert.ThrowsAsync<RpcException>(() => SayRawAsync(channel, [0xff, 0xff]));
        Assert.Equal(StatusCode.Internal, error.StatusCode);
        Assert.Contains("not a valid Phrase", error.Status.Detail, StringComparison.Ordinal);
        Assert.Empty(server.Logs);
    }

    /// <summary>When the client cancels the call, the handler's token is canceled.</summary>
    [Fact]
    public async Task Cancellation_reaches_the_handler()
    {
        var inside = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await ParrotServer.StartAsync(parrot => parrot.Unary<Phrase, Phrase>(
            "Say",
            async (request, call) =>
            {
                using var end = call.Cancellation.Register(ended.SetResult);
                inside.SetResult();
                await ended.Task;
                call.Cancellation.ThrowIfCancellationRequested();
                return request;
            }));
        using var channel = server.Open();
        using var cancellation = new CancellationTokenSource();
        var call = SayAsync(channel, new Phrase(), cancellation: cancellation.Token);
        await inside.Task;
        await cancellation.CancelAsync();
        Assert.Equal(StatusCode.Cancelled, (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode);
        await ended.Task;
        Assert.Empty(server.Logs);
    }

    private static Task<Phrase> SayAsync(
        GrpcChannel channel, Phrase request, Metadata? headers = null, CancellationToken cancellation = default) =>
        new Parrot.ParrotClient(channel).SayAsync(request, headers, cancellationToken: cancellation).ResponseAsync;

    private static Task<byte[]> SayRawAsync(GrpcChannel channel, byte[] request, string service = Service) =>
        channel.CreateCallInvoker()
            .AsyncUnaryCall(ParrotServer.RawMethod(service, "Say"), host: null, default, request).ResponseAsync;
}
