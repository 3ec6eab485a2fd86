using Sampan.Grpc.Tests.Fixture;
using Sampan.Grpc.Tests.Protos;
using Sampan.Grpc.Wire;
using Sampan.Testing;
using Sampan.TestSupport.Network;

namespace Sampan.Grpc.Tests;

/// <summary>Tests that the server ends a call at its deadline, according to the passed clock.</summary>
public sealed class DeadlineTests
{
    /// <summary>Tests all units and invalid values.</summary>
    [Theory]
    [InlineData("1H", 36_000_000_000)]
    [InlineData("2M", 1_200_000_000)]
    [InlineData("3S", 30_000_000)]
    [InlineData("4m", 40_000)]
    [InlineData("5u", 50)]
    [InlineData("600n", 6)]
    [InlineData("1n", 1)]
    [InlineData("0n", 0)]
    [InlineData("99999999n", 1_000_000)]
    [InlineData("99999999H", 36_500L * 864_000_000_000)]
    public void Every_unit_is_read(string text, long ticks)
    {
        Assert.True(GrpcTimeout.TryParse(text, out var timeout));
        Assert.Equal(ticks, timeout.Ticks);
    }

    [Theory]
    [InlineData("")]
    [InlineData("S")]
    [InlineData("1")]
    [InlineData("1s")]
    [InlineData("1h")]
    [InlineData("-1S")]
    [InlineData("+1S")]
    [InlineData(" 1S")]
    [InlineData("1.5S")]
    [InlineData("123456789S")]
    public void Malformed_timeouts_are_refused(string text) => Assert.False(GrpcTimeout.TryParse(text, out _));

    /// <summary>
    /// When the server's clock passes the deadline, the handler's token is canceled, and the answer has the right
    /// status.
    /// </summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_server_ends_a_call_at_its_deadline()
    {
        var time = new ManualTime();
        DateTimeOffset? deadline = null;
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot.Unary<Phrase, Phrase>("Say", async (request, call) =>
            {
                deadline = call.Deadline;
                var wait = WaitAsync(call.Cancellation);
                time.Advance(TimeSpan.FromSeconds(2));
                await wait;
                return request;
            }),
            time);
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        var header = KeyValuePair.Create("grpc-timeout", "2S");
        await connection.SendHeadersAsync(1, Http2Connection.CallHeaders("Say", header));
        await connection.SendMessageAsync(1, []);
        var answer = await connection.ReadAnswerAsync(1);
        Assert.Equal("4", answer.Headers["grpc-status"]);
        Assert.Equal("The deadline passed before the call was completed.", answer.Headers["grpc-message"]);
        Assert.Equal(new DateTimeOffset(2000, 1, 1, 0, 0, 2, TimeSpan.Zero), deadline);
    }

    /// <summary>A call with an invalid or expired deadline must not reach a handler.</summary>
    [Theory]
    [InlineData("0n", GrpcStatusCode.DeadlineExceeded)]
    [InlineData("soon", GrpcStatusCode.Internal)]
    [Trait("Level", "Slow")]
    internal async Task A_bad_deadline_reaches_no_handler(string timeout, GrpcStatusCode expected)
    {
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot.Unary<Phrase, Phrase>("Say", (_, _) => throw new InvalidOperationException("reached")));
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        var header = KeyValuePair.Create("grpc-timeout", timeout);
        await connection.SendHeadersAsync(1, Http2Connection.CallHeaders("Say", header));
        await connection.SendMessageAsync(1, []);
        var answer = await connection.ReadAnswerAsync(1);
        Assert.Equal($"{(int)expected}", answer.Headers["grpc-status"]);
        Assert.Empty(server.Logs);
    }

    /// <summary>A call with an incomplete body also ends at its deadline.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_deadline_ends_the_wait_for_a_body()
    {
        var time = new ManualTime();
        await using var server = await ParrotServer.StartEchoAsync(time);
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        var header = KeyValuePair.Create("grpc-timeout", "1S");
        await connection.SendHeadersAsync(1, Http2Connection.CallHeaders("Say", header));
        await connection.SendDataAsync(1, [0, 0, 0], endsStream: false);

        // The handler may not have created its timer yet, so the clock advances until the answer arrives.
        var reading = connection.ReadAnswerAsync(1);
        while (!reading.IsCompleted)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            await connection.PingAsync();
        }

        Assert.Equal("4", (await reading).Headers["grpc-status"]);
    }

    private static async Task WaitAsync(CancellationToken cancellation)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var end = cancellation.Register(ended.SetResult);
        await ended.Task;
        cancellation.ThrowIfCancellationRequested();
    }
}
