using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Routing;
using Sampan.Testing;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a remote client keeps its excess writes, so that their outcome is certain.</summary>
public sealed class OwnWritesTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);

    private readonly TestRegions _regions = new();
    private readonly ManualTime _time = new();
    private readonly KeyValueStore _store;

    public OwnWritesTests() => _store = new KeyValueStore(_regions, TimeSpan.FromHours(1), _time)
    {
        Gate = new OwnWrites(_timeout, _time),
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Writes_that_a_slow_cluster_cannot_take_are_refused_without_an_effect(bool hasSeveralKeys)
    {
        await _store.PutAsync("first", "1");
        var answers = new TaskCompletionSource();
        _regions.AnswerDelay = answers.Task;
        var value = new byte[100_000];
        var writes = Enumerable.Range(0, 100).Select(number => Record.ExceptionAsync(() => hasSeveralKeys
            ? _store.WriteAsync(KeyWrite.Put($"k{number}", value), KeyWrite.Add("sum", 1)).AsTask()
            : _store.PutAsync($"k{number}", value).AsTask())).ToList();

        _time.Advance(_timeout);
        answers.SetResult();

        var refusals = (await Task.WhenAll(writes)).OfType<Exception>().ToList();
        Assert.InRange(refusals.Count, 50, 96);
        Assert.All(refusals, refusal => Assert.True(
            refusal is RaftException { Code: RaftErrorCode.Busy, Outcome: RequestOutcome.NotApplied }));
        Assert.Equal(100 - refusals.Count, await _store.CountAsync("k"));
    }

    [Fact]
    public async Task A_burst_waits_for_its_turn()
    {
        await Task.WhenAll(Enumerable.Range(0, 2000).Select(number => _store.PutAsync($"k{number}", "1").AsTask()));

        Assert.Equal(2000, await _store.CountAsync("k"));
    }
}
