using Google.Protobuf;
using Sampan.Etcd.Tests.Fixture;
using Sampan.Grpc;
using Sampan.Protocol.Etcd;
using static Sampan.Etcd.Tests.Fixture.Requests;

namespace Sampan.Etcd.Tests.Keys;

/// <summary>
/// Purpose: clients that request much data and do not read it get an error, and other clients are still served.
/// </summary>
public sealed class LargeResponseTests
{
    private const string Refusal = "sampan: too many bytes of large responses are being sent; read fewer keys at a "
        + "time";

    private readonly ServicesUnderTest _services = new(responseBytes: 300_000);

    /// <summary>
    /// The state machine itself answers a read of one key. For ten keys, the caller builds the response.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    public async Task Answers_that_nobody_reads_keep_others_waiting_and_no_longer_than_requests_may_take(int keys)
    {
        await FillAsync(keys);
        var reads = new TaskCompletionSource();
        _services.Readers = reads.Task;
        var first = _services.CallAsync("KV/Range", Range("k", "l"));
        await _services.Unread;
        var second = _services.CallAsync("KV/Range", Range("k", "l"));
        // Another thread builds the response. The time passes only with the ticks of the budget, while the call waits.
        await _services.Time.AdvanceUntilAsync(second, TimeSpan.FromMilliseconds(100));
        (await second).IsRefused(GrpcStatusCode.ResourceExhausted, Refusal);
        Assert.False(first.IsCompleted);
        Assert.Equal(1, (await _services.CallAsync("KV/Range", Range("small"))).As<RangeResponse>().Count);

        var third = _services.CallAsync("KV/Range", Range("k", "l"));
        Assert.False(third.IsCompleted);
        reads.SetResult();
        Assert.Equal(keys, (await first).As<RangeResponse>().Count);
        Assert.Equal(keys, (await third).As<RangeResponse>().Kvs.Count);
    }

    /// <summary>
    /// The response of a write is never refused, because the client would conclude that nothing was written.
    /// </summary>
    [Fact]
    public async Task The_answer_of_a_write_is_never_refused()
    {
        await FillAsync(keys: 3);
        var reads = new TaskCompletionSource();
        _services.Readers = reads.Task;
        var first = _services.CallAsync("KV/Range", Range("k", "l"));
        await _services.Unread;
        var deleting = _services.CallAsync("KV/DeleteRange", new DeleteRangeRequest
        {
            Key = Utf8("k"),
            RangeEnd = Utf8("l"),
            PrevKv = true,
        });
        _services.Advance(TimeSpan.FromSeconds(10));
        reads.SetResult();
        Assert.Equal(3, (await deleting).As<DeleteRangeResponse>().PrevKvs.Count);
        Assert.Equal(3, (await first).As<RangeResponse>().Count);
    }

    /// <summary>The calls run on this thread until they wait, so its allocations show what they have built.</summary>
    [Theory]
    [InlineData("KV/Range")]
    [InlineData("KV/Txn")]
    public async Task A_response_that_waits_for_memory_has_not_been_built(string method)
    {
        await FillAsync(keys: 1);
        var reads = new TaskCompletionSource();
        _services.Readers = reads.Task;
        var first = _services.CallAsync("KV/Range", Range("k0"));
        await _services.Unread;
        IMessage request = method is "KV/Range" ? Range("k0") : PutAndGet(gets: 1);
        var second = _services.CallAsync(method, request);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var third = _services.CallAsync(method, request);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);

        reads.SetResult();
        Assert.All(await Task.WhenAll(first, second, third), answer => Assert.Equal(GrpcStatusCode.Ok, answer.Code));
    }

    [Fact]
    public async Task A_watcher_gets_missed_events_only_when_there_is_memory_for_them()
    {
        await FillAsync(keys: 1);
        var reads = new TaskCompletionSource();
        _services.Readers = reads.Task;
        (await _services.CallAsync("KV/Put", Put("k1", new string('v', 55_000)))).As<PutResponse>();

        // These reads use the share of the only connection.
        var unread = Enumerable.Range(0, 4).Select(_ => _services.CallAsync("KV/Range", Range("k1"))).ToList();
        using var client = _services.Watch();
        await client.CreateAsync(new WatchCreateRequest { Key = Utf8("k0"), StartRevision = 1 });
        Assert.True((await client.ReadAsync()).Created);
        Assert.Equal(0, _services.Watches.GetCounts().Events);

        reads.SetResult();
        Assert.Equal(200_000, (await client.NextAsync()).Kv.Value.Length);
        await Task.WhenAll(unread);
    }

    [Fact]
    public async Task A_write_whose_response_exceeds_the_memory_says_that_it_was_applied()
    {
        await FillAsync(keys: 1);
        var answer = await _services.CallAsync("KV/Txn", PutAndGet(gets: 100));
        Assert.Contains("the write was applied", answer.Message, StringComparison.Ordinal);
        Assert.Equal(1, (await _services.CallAsync("KV/Range", Range("written"))).As<RangeResponse>().Count);
    }

    private static TxnRequest PutAndGet(int gets) => new()
    {
        Success =
        {
            new RequestOp { RequestPut = Put("written", "v") },
            Enumerable.Repeat(new RequestOp { RequestRange = Range("k0") }, gets),
        },
    };

    private async Task FillAsync(int keys)
    {
        (await _services.CallAsync("KV/Put", Put("small", "v"))).As<PutResponse>();
        for (var i = 0; i < keys; i++)
        {
            (await _services.CallAsync("KV/Put", Put($"k{i}", new string('v', 200_000 / keys)))).As<PutResponse>();
        }
    }
}
