using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Routing;
using Sampan.Testing;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: requests that share a batch behave as if each were sent alone.</summary>
public sealed class BatchTests
{
    private readonly TestRegions _regions = new() { JoinsRequests = true };
    private readonly ManualTime _time = new();
    private readonly KeyValueStore _store;

    public BatchTests() => _store = new KeyValueStore(_regions, TimeSpan.FromSeconds(5), _time);

    [Fact]
    public async Task Puts_share_an_entry_and_gets_share_a_query()
    {
        var keys = Enumerable.Range(1, 100).Select(number => $"{number}").ToArray();
        var puts = await Task.WhenAll(Send([.. keys.Select(key => Put(key, key))]));

        Assert.Equal(keys, puts.Select(put => $"{put.Revision}"), StringComparer.Ordinal);
        Assert.Equal(keys, await ReadAsync(keys));
        Assert.Equal(3, _regions.Requests); // The first one has opened the session.
    }

    [Fact]
    public async Task Writes_of_several_keys_share_an_entry_and_each_is_atomic()
    {
        await Send(Put("taken", "0"))[0];
        _regions.Requests = 0;

        Task<KeyWriteResult>[] writes =
        [
            _store.WriteAsync(Put("a", "1"), Put("b", "1").ExpireAfter(TimeSpan.FromHours(1))).AsTask(),
            _store.WriteAsync(Put("a", "2"), Put("taken", "2").IfAbsent()).AsTask(),
            _store.WriteAsync(Put("c", "3"), Put("b", "3").ReturnPrevious()).AsTask(),
        ];
        _regions.RunPosted();
        var results = await Task.WhenAll(writes);

        Assert.Equal(1, _regions.Requests);
        Assert.Equal([true, false, true], results.Select(result => result.Succeeded));
        Assert.Equal((2UL, 3UL), (results[0].Revision, results[2].Revision));
        Assert.Equal("1", results[2].Previous[1]?.Value.ToString());
        Assert.Equal("1 3 3 0", string.Join(' ', await ReadAsync("a", "b", "c", "taken")));
    }

    [Fact]
    public async Task Each_write_fails_or_moves_alone()
    {
        await Send(Put("a", "text"))[0];
        _regions.Move(0, 1, "m", end: null);

        var writes = Send(Put("b", "1"), Put("a", "2").IfAbsent(), Add("a", 1), Put("z", "3"), Put("c", "4"));

        Assert.False((await writes[1]).Succeeded);
        await Assert.ThrowsAsync<CommandException>(() => writes[2]);
        Assert.Equal((2UL, 3UL), ((await writes[0]).Revision, (await writes[4]).Revision));
        _regions.Move(0, 1, "c", "m");
        Assert.Equal("text 1 4 3", string.Join(' ', await ReadAsync("a", "b", "c", "z")));
    }

    [Fact]
    public async Task A_refused_batch_does_not_fail_the_writes_that_are_allowed()
    {
        _regions.Refuse = command => RegionFormat.NeedsSpace(command.Span)
            ? new RaftException(RaftErrorCode.NoSpace, RequestOutcome.NotApplied, "full")
            : null;

        var writes = Send(Put("a", "1"), Delete("b"));

        await Assert.ThrowsAsync<RaftException>(() => writes[0]);
        Assert.True((await writes[1]).Succeeded);
    }

    [Fact]
    public async Task Requests_with_large_results_continue_alone_and_take_effect_once()
    {
        await _store.PutAsync("a", new byte[600_000]);
        _regions.Requests = 0;

        var writes = await Task.WhenAll(Send([.. Enumerable.Repeat(Append("a", "x").ReturnPrevious(), 4)]));

        Assert.Equal([0, 1, 2, 3], writes.Select(write => write.Previous[0]?.Value.Length - 600_000));
        Assert.All(await ReadAsync("a", "a", "a"), value => Assert.Equal(600_004, value.Length));
        Assert.Equal(4 + 2, _regions.Requests);
    }

    [Theory]
    [InlineData("a", "-bc")]
    [InlineData("b", "a-c")]
    [InlineData("ac", "-b-")]
    [InlineData("abc", "---")]
    public async Task Requests_that_are_canceled_before_their_batch_leaves_are_not_sent(string ended, string expected)
    {
        string[] keys = ["a", "b", "c"];
        using var canceled = new CancellationTokenSource();
        var puts = Array.ConvertAll(keys, key => _store.PutAsync(key, key, TokenOf(key)).AsTask());
        var gets = Array.ConvertAll(keys, key => _store.GetAsync(key, cancellation: TokenOf(key)).AsTask());
        await canceled.CancelAsync();

        _regions.RunPosted();
        Task all = Task.WhenAll([.. puts, .. gets]);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => all);

        Assert.Equal(ended.Length == keys.Length ? 0 : 3, _regions.Requests);
        Assert.Equal(expected, string.Concat((await ReadAsync(keys)).Select(value => value.PadRight(1, '-'))));
        var revision = 0UL;
        foreach (var (key, put, get) in keys.Zip(puts, gets).Where(one => !TokenOf(one.First).CanBeCanceled))
        {
            Assert.Equal((++revision, key), (await put, $"{(await get)?.Value}"));
        }

        CancellationToken TokenOf(string key) =>
            ended.Contains(key, StringComparison.Ordinal) ? canceled.Token : CancellationToken.None;
    }

    [Fact]
    public async Task A_caller_that_is_canceled_after_its_batch_has_left_may_reuse_its_bytes_and_harms_no_other()
    {
        using var canceled = new CancellationTokenSource();
        var value = "1"u8.ToArray();
        var first = _store.PutAsync("a", value, canceled.Token).AsTask();
        _regions.Refuse = _ =>
        {
            canceled.Cancel();
            value[0] = (byte)'9';
            return null;
        };

        await Send(Put("b", "2"))[0];
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.Equal("1 2", string.Join(' ', await ReadAsync("a", "b")));
    }

    [Fact]
    public void A_batch_waits_for_many_open_requests_but_only_once_for_those_that_hang()
    {
        var (rounds, batch) = (new BatchRounds(_regions, _time), new Counted());
        var period = rounds.Begin(requests: 50);
        Assert.Equal(0, After(() => rounds.Add(batch)));
        Assert.Equal(1, After(() => rounds.End(period, requests: 50)));

        rounds.Begin(requests: 50);
        Assert.Equal(1, After(() => rounds.Add(batch)));
        Assert.Equal(1, After(() => _time.Advance(TimeSpan.FromMilliseconds(19))));
        Assert.Equal(2, After(() => _time.Advance(TimeSpan.FromMilliseconds(1))));
        Assert.Equal(3, After(() => rounds.Add(batch)));

        int After(Action step)
        {
            step();
            _regions.RunPosted();
            return batch.Count;
        }
    }

    [Fact]
    public async Task A_step_waits_for_the_next_round_of_writes()
    {
        _regions.Move(0, 1, "m", end: null);
        await Task.WhenAll(Send(Put("a", "0"), Put("z", "0")));
        var answer = new TaskCompletionSource();
        _regions.AnswerDelay = answer.Task;
        var puts = Send([.. Enumerable.Range(0, 10).Select(number => Put($"b{number}", "1"))]);
        _regions.Requests = 0;

        var across = _store.WriteAsync(Put("a", "1"), Put("z", "1")).AsTask();
        _regions.RunPosted();
        Assert.Equal(0, _regions.Requests);

        SynchronizationContext.SetSynchronizationContext(null);
        answer.SetResult();
        _regions.RunPosted();
        await Task.WhenAll([.. puts, across]);
    }

    private Task<KeyWriteResult>[] Send(params KeyWrite[] writes)
    {
        var sent = Array.ConvertAll(writes, write => _store.WriteAsync(write).AsTask());
        _regions.RunPosted();
        return sent;
    }

    private async Task<string[]> ReadAsync(params string[] keys)
    {
        var reading = _store.GetAsync([.. keys.Select(Bytes.FromString)]);
        _regions.RunPosted();
        return [.. (await reading).Select(found => $"{found?.Value}")];
    }

    private sealed class Counted : ICompletion
    {
        public int Count { get; private set; }

        public void Complete() => Count++;
    }
}
