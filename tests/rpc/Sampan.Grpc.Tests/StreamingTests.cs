using Grpc.Core;
using Sampan.Grpc.Tests.Fixture;
using Sampan.Grpc.Tests.Protos;
using Sampan.Testing;

namespace Sampan.Grpc.Tests;

/// <summary>
/// Tests that streams transport any number of messages in both directions, and all ways in which they can end.
/// </summary>
[Trait("Level", "Slow")]
public sealed class StreamingTests
{
    [Fact]
    public async Task The_server_may_stream()
    {
        await using var server = await ParrotServer.StartEchoAsync();
        using var channel = server.Open();
        using var call = new Parrot.ParrotClient(channel).Repeat(new Phrase { Text = "hi", Times = 500 });
        Assert.Equal(Enumerable.Range(0, 500), await ReadTimesAsync(call));
    }

    [Fact]
    public async Task The_client_may_stream()
    {
        await using var server = await ParrotServer.StartEchoAsync();
        using var channel = server.Open();
        using var call = new Parrot.ParrotClient(channel).Collect();
        for (var i = 0; i < 500; i++)
        {
            await call.RequestStream.WriteAsync(new Phrase { Text = "x" });
        }

        await call.RequestStream.CompleteAsync();
        var answer = await call;
        Assert.Equal(500, answer.Times);
        Assert.Equal(500, answer.Text.Length);
    }

    /// <summary>
    /// Alternating requests and responses on one stream, with messages that are larger than a window.
    /// </summary>
    [Fact]
    public async Task Both_may_stream()
    {
        await using var server = await ParrotServer.StartEchoAsync();
        using var channel = server.Open();
        using var call = new Parrot.ParrotClient(channel).Chat();
        for (var i = 0; i < 50; i++)
        {
            var phrase = new Phrase { Text = new string('y', i * 2000), Times = i };
            await call.RequestStream.WriteAsync(phrase);
            Assert.True(await call.ResponseStream.MoveNext());
            Assert.Equal(phrase, call.ResponseStream.Current);
        }

        await call.RequestStream.CompleteAsync();
        Assert.False(await call.ResponseStream.MoveNext());
    }

    /// <summary>Buffered messages are sent together and in order.</summary>
    [Fact]
    public async Task A_handler_may_buffer()
    {
        await using var server = await ParrotServer.StartAsync(parrot => parrot.Streaming<Phrase, Phrase>(
            "Repeat",
            async (requests, responses, _) =>
            {
                var request = await requests.ReadAsync();
                for (var i = 0; i < request!.Times; i++)
                {
                    responses.Write(new Phrase { Times = i });
                }

                await responses.FlushAsync();
            }));
        using var channel = server.Open();
        using var call = new Parrot.ParrotClient(channel).Repeat(new Phrase { Times = 20 });
        Assert.Equal(Enumerable.Range(0, 20), await ReadTimesAsync(call));
    }

    /// <summary>If a handler fails after some messages, these arrive first, followed by the status.</summary>
    [Fact]
    public async Task An_error_after_messages_arrives_behind_them()
    {
        await using var server = await ParrotServer.StartAsync(parrot => parrot.Streaming<Phrase, Phrase>(
            "Chat",
            async (requests, responses, _) =>
            {
                await responses.WriteAsync((await requests.ReadAsync())!);
                throw new GrpcException(GrpcStatusCode.Aborted, "enough");
            }));
        using var channel = server.Open();
        using var call = new Parrot.ParrotClient(channel).Chat();
        await call.RequestStream.WriteAsync(new Phrase { Text = "hi" });
        Assert.True(await call.ResponseStream.MoveNext());
        Assert.Equal("hi", call.ResponseStream.Current.Text);
        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
        Assert.Equal((StatusCode.Aborted, "enough"), (error.StatusCode, error.Status.Detail));
    }

    /// <summary>If a stream fails before its first message, the status is in the headers.</summary>
    [Fact]
    public async Task An_error_before_messages_arrives_at_once()
    {
        await using var server = await ParrotServer.StartAsync(parrot => parrot.Streaming<Phrase, Phrase>(
            "Chat",
            (_, _, _) => throw new GrpcException(GrpcStatusCode.Unauthenticated, "who?")));
        using var channel = server.Open();
        using var call = new Parrot.ParrotClient(channel).Chat();
        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
        Assert.Equal((StatusCode.Unauthenticated, "who?"), (error.StatusCode, error.Status.Detail));
    }

    /// <summary>A client that cancels a call resets it, which ends the handler's reads and writes.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_reset_ends_the_handler(bool isReading)
    {
        var inside = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var outcome = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await ParrotServer.StartAsync(parrot => parrot.Streaming<Phrase, Phrase>(
            "Chat",
            async (requests, responses, _) =>
            {
                inside.SetResult();
                try
                {
                    // A writing handler fills the client's window and then waits.
                    while (isReading ? await requests.ReadAsync() is not null : inside.Task.IsCompleted)
                    {
                        await responses.WriteAsync(new Phrase { Text = new string('z', 10_000) });
                    }
                }
                catch (Exception error)
                {
                    outcome.SetResult(error);
                    throw;
                }
            }));
        using var channel = server.Open();
        var call = new Parrot.ParrotClient(channel).Chat();
        await inside.Task;
        call.Dispose();
        Assert.IsAssignableFrom<OperationCanceledException>(await outcome.Task);
        Assert.Empty(server.Logs);
    }

    /// <summary>A deadline also ends a stream while the handler reads. Later reads fail too.</summary>
    [Fact]
    public async Task A_deadline_ends_a_stream()
    {
        var time = new ManualTime();
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot.Streaming<Phrase, Phrase>("Chat", async (requests, responses, _) =>
            {
                await responses.WriteAsync(new Phrase());
                var read = requests.ReadAsync().AsTask();
                time.Advance(TimeSpan.FromHours(1));
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
                await requests.ReadAsync();
            }),
            time);
        using var channel = server.Open();

        // The client uses the system clock, so its hour does not pass. The clock of the server reaches the deadline
        // immediately.
        var deadline = TimeProvider.System.GetUtcNow().AddHours(1).UtcDateTime;
        using var call = new Parrot.ParrotClient(channel).Chat(deadline: deadline);
        Assert.True(await call.ResponseStream.MoveNext());
        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
        Assert.Equal(StatusCode.DeadlineExceeded, error.StatusCode);
    }

    /// <summary>A server that stops must end its streams instead of waiting for them.</summary>
    [Fact]
    public async Task A_stop_ends_streams()
    {
        await using var server = await ParrotServer.StartAsync(parrot => parrot.Streaming<Phrase, Phrase>(
            "Chat",
            async (requests, responses, _) =>
            {
                await responses.WriteAsync(new Phrase());
                await requests.ReadAsync();
            }));
        using var channel = server.Open();
        using var call = new Parrot.ParrotClient(channel).Chat();
        Assert.True(await call.ResponseStream.MoveNext());
        var stop = server.StopAsync();
        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
        // Kestrel can close the connection before it has sent the status. The client reports that as an internal error.
        Assert.True(
            error.Status is { StatusCode: StatusCode.Unavailable, Detail: "The server is stopping." }
            || error.Status.DebugException is HttpProtocolException { ErrorCode: 0 },
            $"{error.Status}");
        await stop;
    }

    private static async Task<List<int>> ReadTimesAsync(AsyncServerStreamingCall<Phrase> call)
    {
        var all = new List<int>();
        await foreach (var phrase in call.ResponseStream.ReadAllAsync())
        {
            all.Add(phrase.Times);
        }

        return all;
    }
}
