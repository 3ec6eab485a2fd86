using System.Net;
using System.Net.Http.Headers;
using Google.Protobuf;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Testing;
using Sampan.Wire;

namespace Sampan.Client.Tests;

/// <summary>Purpose: the wait for a store ends, with the reason.</summary>
public sealed class SampanClientTests
{
    [Fact]
    public async Task Without_a_store_the_wait_ends_with_the_reason()
    {
        var time = new ObservedTime();
        using var handler = new RefusingHandler();
        await using var client = new SampanClient(
            new SampanClientOptions
            {
                Addresses = { "http://a:1", "http://b:1" },
                Channel = channel => channel.HttpHandler = handler,
            },
            time);
        var request = client.Group(1, new CommandSet<Note>().Command<Write>("write")).ProposeAsync(new Write("x"));

        // Both addresses have failed when the client waits before the next attempt.
        await time.Delayed;
        time.Manual.Advance(TimeSpan.FromSeconds(5));
        var failure = await Assert.ThrowsAsync<RaftException>(async () => await request);
        Assert.Equal(RaftErrorCode.TimedOut, failure.Code);
        Assert.Equal(
            "no success within 00:00:05: Cannot connect to http://a:1: refused; Cannot connect to http://b:1: refused",
            failure.Message);
    }

    [Fact]
    public async Task A_store_that_does_not_answer_is_left_in_time()
    {
        var time = new ManualTime();
        using var handler = new SilentHandler("a", "b");
        await using var client = new SampanClient(
            new SampanClientOptions
            {
                Addresses = { "http://a:1", "http://b:1" },
                Channel = channel => channel.HttpHandler = handler,
            },
            time);
        var status = client.Group(1).ReadStatusAsync();
        await handler.Reached("a");

        // Half of the request timeout, because there are two addresses.
        time.Advance(TimeSpan.FromSeconds(2.5));
        await handler.Reached("b");
        time.Advance(TimeSpan.FromSeconds(2.5));
        var failure = await Assert.ThrowsAsync<RaftException>(() => status);
        Assert.Equal(
            "http://a:1 did not answer within 00:00:02.5000000; http://b:1 did not answer within 00:00:02.5000000",
            failure.Message);
    }

    [Fact]
    public async Task A_read_whose_answer_is_too_large_has_no_effect()
    {
        using var handler = new StatusHandler(new() { ["a"] = (1, 1) });
        await using var client = new SampanClient(
            new SampanClientOptions
            {
                Addresses = { "http://a:1" },
                Channel = channel => (channel.HttpHandler, channel.MaxReceiveMessageSize) = (handler, 1),
            },
            new ManualTime());
        var failure = await Assert.ThrowsAsync<RaftException>(() => client.Group(1).ReadStatusAsync());
        Assert.Equal((RaftErrorCode.TooLarge, RequestOutcome.NotApplied), (failure.Code, failure.Outcome));
    }

    [Theory]
    [InlineData(2, 2)]
    [InlineData(0, 1)]
    public async Task The_status_is_that_of_a_store_that_knows_the_leader(ulong leader, ulong answering)
    {
        using var handler = new StatusHandler(new() { ["a"] = (1, 0), ["b"] = (2, leader) });
        await using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = { "http://a:1", "http://b:1" },
            RequestTimeout = TimeSpan.FromMinutes(1),
            Channel = channel => channel.HttpHandler = handler,
        });
        var status = await client.Group(1).ReadStatusAsync();
        Assert.Equal((leader, answering), (status.Leader.Value, status.Replica.Value));
    }

    [Fact]
    public void Callers_of_a_group_share_its_object()
    {
        using var client = new SampanClient("http://a:1");
        var commands = new CommandSet<Note>();
        Assert.Same(client.Group(1, commands), client.Group(1, commands));
        Assert.NotSame(client.Group(1, commands), client.Group(2, commands));
        Assert.Contains(
            "reuse it",
            Assert.Throws<InvalidOperationException>(() => client.Group(1, new CommandSet<Note>())).Message);
    }

    [Fact]
    public async Task A_disposed_client_refuses_requests()
    {
        var client = new SampanClient("http://a:1");
        await client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await client
            .Group(1, new CommandSet<Note>().Command<Write>("write")).ProposeAsync(new Write("x")));
    }

    private sealed class Note
    {
        public string Text { get; set; } = string.Empty;
    }

    private sealed record Write(string Text) : ICommand<Note, string>
    {
        public string Apply(Note state, CommandContext context) => state.Text = Text;
    }

    private sealed class RefusingHandler : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromException<HttpResponseMessage>(
                new HttpRequestException(HttpRequestError.ConnectionError, "refused"));
    }

    /// <summary>Hosts with a replica, and the leader that each of them knows.</summary>
    private sealed class StatusHandler(Dictionary<string, (ulong Replica, ulong Leader)> hosts) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var (replica, leader) = hosts[request.RequestUri!.Host];
            var status = new StatusResponse
            {
                Replica = replica,
                Leader = leader,
                Configuration = ByteString.CopyFrom(ConfigurationCodec.Encode(Configuration.Empty)),
            }.ToByteArray();
            var content = new ByteArrayContent([0, 0, 0, 0, (byte)status.Length, .. status]);
            content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
            var response = new HttpResponseMessage { Version = HttpVersion.Version20, Content = content };
            response.TrailingHeaders.Add("grpc-status", "0");
            return Task.FromResult(response);
        }
    }

    private sealed class SilentHandler(params string[] hosts) : HttpMessageHandler
    {
        private readonly Dictionary<string, TaskCompletionSource> _reached = hosts.ToDictionary(
            host => host,
            _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously),
            StringComparer.Ordinal);

        public Task Reached(string host) => _reached[host].Task;

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var canceled = new TaskCompletionSource<HttpResponseMessage>();
            await using var end = cancellationToken.Register(() => canceled.TrySetCanceled(cancellationToken));
            _reached[request.RequestUri!.Host].TrySetResult();
            return await canceled.Task;
        }
    }

    /// <summary>A manual clock that reports when code waits for a delay between attempts.</summary>
    private sealed class ObservedTime : TimeProvider
    {
        private static readonly TimeSpan _delayMax = TimeSpan.FromMilliseconds(100);

        private readonly TaskCompletionSource _delayed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ManualTime Manual { get; } = new();

        public Task Delayed => _delayed.Task;

        public override long TimestampFrequency => Manual.TimestampFrequency;

        public override long GetTimestamp() => Manual.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = Manual.CreateTimer(callback, state, dueTime, period);
            if (dueTime > TimeSpan.Zero && dueTime < _delayMax)
            {
                _delayed.TrySetResult();
            }

            return timer;
        }
    }
}
