using System.IO.Pipelines;
using Sampan.Queue.Kafka;
using Sampan.Queue.Kafka.Connections;
using Sampan.TestSupport;
using Sampan.Testing;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: a request holds shared memory only in proportion to the bytes that have arrived.</summary>
public sealed class StalledProducerTests
{
    private const int RequestBytes = 100_000;

    private readonly ManualTime _time = new();
    private readonly List<int> _handled = [];
    private readonly byte[] _request = [0, 0x01, 0x86, 0xA0, 0, 0, 0, 3, 0, 0, 0, 1, 0, 0, .. Body];

    private static IEnumerable<byte> Body => Enumerable.Range(0, RequestBytes - 10).Select(one => (byte)(one % 251));

    [Theory]
    [InlineData(4, 0)]
    [InlineData(8000, 0)]
    [InlineData(20_000, 80_000)]
    public async Task A_stalled_request_holds_at_most_four_times_its_bytes(int sentBytes, int heldBytesMax)
    {
        var service = Serve(limitBytes: RequestBytes);

        await new Client(service).SendAsync(_request[..sentBytes]);

        Assert.True(service.Requests.TakeAsync(RequestBytes - heldBytesMax, default).AsTask().IsCompleted);
    }

    [Fact]
    public async Task A_request_waits_while_a_stalled_one_has_all_memory()
    {
        var service = Serve(limitBytes: RequestBytes);
        await new Client(service).SendAsync(_request[..^1]);
        Assert.False(service.Requests.HasWaiters);

        await new Client(service).SendAsync(_request);

        Assert.True(service.Requests.HasWaiters);
        Assert.Empty(_handled);
    }

    [Fact]
    public async Task A_stalled_request_loses_its_memory_only_if_another_one_needs_it()
    {
        var service = Serve(limitBytes: RequestBytes);
        var (stalled, other) = (new Client(service), new Client(service));
        await stalled.SendAsync(_request[..^1]);
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.False(stalled.Served.IsCompleted);

        // A check that was due can still be on its way, and close the stalled connection at once.
        await other.SendAsync(_request);
        await Poll.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            return stalled.Served.IsCompleted;
        });

        Assert.Contains("stopped sending", await stalled.Served, StringComparison.Ordinal);
        await other.EndAsync();
        Assert.Single(_handled);
    }

    [Fact]
    public async Task Incomplete_requests_that_have_all_memory_complete_in_turn()
    {
        var service = Serve(limitBytes: RequestBytes);
        var clients = Enumerable.Range(0, 8).Select(_ => new Client(service)).ToArray();
        foreach (var part in _request.Chunk(10_000))
        {
            await Task.WhenAll(clients.Select(client => client.SendAsync(part)));
        }

        await Task.WhenAll(clients.Select(client => client.EndAsync()));

        Assert.Equal(clients.Length, _handled.Count);
        Assert.True(service.Requests.TakeAsync(RequestBytes, default).AsTask().IsCompleted);
    }

    private KafkaService Serve(int limitBytes) => new([new KafkaApi(0, 0, 9, 9, HandleAsync)], _time, limitBytes);

    private Task HandleAsync(KafkaCall call, CancellationToken cancellation)
    {
        Assert.True(call.Request.Rest.Span.SequenceEqual([.. Body]));
        lock (_handled)
        {
            _handled.Add(call.Request.Rest.Length);
        }

        call.IsOneWay = true;
        return Task.CompletedTask;
    }

    // The server reads on the thread that sends, so it has taken what it can when a call returns.
    private sealed class Client
    {
        private readonly Pipe _pipe = new(new PipeOptions(
            readerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 0, useSynchronizationContext: false));

        public Client(KafkaService service) =>
            Served = service.ServeAsync(_pipe.Reader.AsStream(), new KafkaFrames.Root(), "host", default);

        public Task<string?> Served { get; }

        public async Task SendAsync(byte[] bytes)
        {
            SynchronizationContext.SetSynchronizationContext(null);
            await _pipe.Writer.WriteAsync(bytes);
        }

        public async Task EndAsync()
        {
            await _pipe.Writer.CompleteAsync();
            Assert.Null(await Served);
        }
    }
}
