using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Composition;
using Sampan.Io;
using Sampan.Model;
using Sampan.Server.Logging;
using Sampan.Server.Options;

namespace Sampan.Server.Tests;

/// <summary>Purpose: the last message of a store names members and suggests only what an operator can do.</summary>
public sealed class StoreEventsTests
{
    [Fact]
    public async Task A_group_that_failed_is_told_in_an_operators_words()
    {
        var events = Events();
        events.FailGroup(new GroupId(1), "store 7 was excluded: add it by a membership change");
        var reason = await events.Failure;
        Assert.Contains("group 1 failed", reason, StringComparison.Ordinal);
        Assert.Contains("store 7 (b) was excluded", reason, StringComparison.Ordinal);
        Assert.Contains("`sampan member` does this", reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_without_memory_says_what_to_do()
    {
        var events = Events();
        events.WorkerFailed("group-0", new InsufficientMemoryException());
        Assert.Contains("no memory left", await events.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void Slow_calls_that_apply_writes_are_counted_for_themselves()
    {
        var events = Events();
        events.WorkerSlow("log-writer");
        events.WorkerSlow("apply-worker");
        events.WorkerSlow("apply-worker-2");
        Assert.Equal((3, 2), (events.SlowCalls, events.SlowApplies));
    }

    internal static StoreEvents Events()
    {
        var text = new OperatorText([new ClusterMember { Name = "b", PeerUrl = new Uri("http://b:1"), Id = 7 }]);
        var watch = new WorkerThreadOptions
        {
            SlowCallLimit = TimeSpan.FromSeconds(1),
            StallLimit = TimeSpan.FromSeconds(1),
        };
        return new StoreEvents(new Log(NullLogger.Instance, watch, text, TimeProvider.System));
    }
}
