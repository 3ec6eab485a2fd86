using Google.Protobuf;
using Sampan.Grpc.Responses;
using Sampan.Grpc.Tests.Fixture;
using Sampan.Grpc.Tests.Protos;
using Sampan.Testing;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;

namespace Sampan.Grpc.Tests;

/// <summary>
/// Tests that large responses are sent in parts, at the speed at which the client reads, and that a client must read
/// them.
/// </summary>
[Trait("Level", "Slow")]
public sealed class UnreadResponseTests
{
    private static readonly byte[] _phrase = new Phrase { Text = new string('x', 600_000) }.ToByteArray();

    [Fact]
    public async Task A_large_answer_arrives_whole()
    {
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot.RawUnary("Say", (_, _) => new(_phrase)));
        using var channel = server.Open();
        var answer = await new Parrot.ParrotClient(channel).SayAsync(new Phrase());
        Assert.True(answer.ToByteArray().AsSpan().SequenceEqual(_phrase));
    }

    /// <summary>The window of the call is 16 KiB and never increases. That of the connection is large enough.</summary>
    [Fact]
    public async Task A_caller_that_does_not_read_loses_its_call()
    {
        var time = new ManualTime();
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot.RawUnary("Say", (request, _) => new(request.IsEmpty ? _phrase : request)),
            time);
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        await connection.SendFrameAsync(Http2Connection.Settings, flags: 0, stream: 0, [0, 4, 0, 0, 0x40, 0]);
        await connection.SendHeadersAsync(1, Http2Connection.CallHeaders("Say"));
        await connection.SendMessageAsync(1, []);
        await connection.SendHeadersAsync(3, Http2Connection.CallHeaders("Say"));
        await connection.SendMessageAsync(3, [0x10, 7]);
        var answer = connection.ReadAnswerAsync(1);
        while (!answer.IsCompleted)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            await connection.PingAsync();
        }

        Assert.NotNull((await answer).Reset);
        Assert.Equal("0", (await connection.ReadAnswerAsync(3)).Headers["grpc-status"]);
        Assert.DoesNotContain(server.Logs, line => line.Contains("fail", StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>A response of up to 64 KiB fits into the web server's buffer. The client's windows are 0.</summary>
    [Theory]
    [InlineData(5000)]
    [InlineData(60_000)]
    [InlineData(600_000)]
    public async Task Unread_responses_count_until_their_connection_is_closed_for_another_client(int sizeBytes)
    {
        const int BudgetBytes = 1 << 20;
        var time = new ManualTime();
        var budget = new ResponseBudget(BudgetBytes, time);
        var phrase = new Phrase { Text = new string('x', sizeBytes) };
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot.Unary<Phrase, Phrase>("Say", (_, _) => new(phrase)), time, responses: budget);
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        await connection.SendFrameAsync(Http2Connection.Settings, flags: 0, stream: 0, [0, 4, 0, 0, 0, 0]);
        for (var stream = 1; stream < 80; stream += 2)
        {
            await connection.SendHeadersAsync(stream, Http2Connection.CallHeaders("Say"));
            await connection.SendMessageAsync(stream, []);
        }

        while (budget.TakePeakBytes() < 40L * sizeBytes)
        {
            await connection.PingAsync();
        }

        using var other = new ResponseLease(budget, "other", connection: null);
        Assert.False(other.TryReserve(BudgetBytes, ResponseKind.Read));
        var reserved = other.ReserveAsync(BudgetBytes, ResponseKind.Events, CancellationToken.None).AsTask();
        time.Advance(TimeSpan.FromSeconds(3));
        Assert.True(await reserved);
    }

    [Fact]
    public async Task A_client_that_accepts_no_small_responses_is_refused_until_it_opens_its_window()
    {
        const int Last = 4001;
        var time = new ManualTime();
        var begun = 0;
        await using var server = await ParrotServer.StartAsync(
            parrot => parrot.Unary<Phrase, Phrase>(
                "Say", (_, _) => new(new Phrase { Text = $"{Interlocked.Increment(ref begun)}" })),
            time);
        await using var connection = await Http2Connection.OpenAsync(server.Address);
        await connection.SendFrameAsync(Http2Connection.Settings, flags: 0, stream: 0, [0, 4, 0, 0, 0, 0]);
        for (var stream = 1; stream <= Last; stream += 2)
        {
            await SendAsync(stream);
        }

        // One call in each second is still accepted.
        Task<Http2Answer>[] last = [.. Enumerable.Range(0, 20).Select(i => connection.ReadAnswerAsync(Last - (2 * i)))];
        Assert.Equal("8", await AwaitStatusAsync(Task.WhenAny(last).Unwrap()));
        Assert.InRange(begun, 256, Last / 2);

        await connection.SendFrameAsync(Http2Connection.Settings, flags: 0, stream: 0, [0, 4, 0, 0, 0x40, 0]);
        Assert.Equal("0", await AwaitStatusAsync(connection.ReadAnswerAsync(1)));
        await SendAsync(Last + 2);
        Assert.Equal("0", await AwaitStatusAsync(connection.ReadAnswerAsync(Last + 2)));

        async Task SendAsync(int stream)
        {
            await connection.SendHeadersAsync(stream, Http2Connection.CallHeaders("Say"));
            await connection.SendMessageAsync(stream, []);
        }

        async Task<string> AwaitStatusAsync(Task<Http2Answer> answer)
        {
            await Poll.UntilAsync(() =>
            {
                time.Advance(TimeSpan.FromSeconds(1));
                return answer.IsCompleted;
            });
            return (await answer).Headers["grpc-status"];
        }
    }
}
