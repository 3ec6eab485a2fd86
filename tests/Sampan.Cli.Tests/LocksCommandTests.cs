using Sampan.TestClusters;

namespace Sampan.Cli.Tests;

/// <summary>Tests that <c>sampan locks</c> shows holders and their queues.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class LocksCommandTests(SharedClusters clusters)
{
    [Fact]
    public async Task The_oldest_key_holds_and_the_others_wait()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        string[] line = ["locks", "--root", "/held", "--endpoints", cluster.Addresses[0].Authority];
        Assert.Equal("No lock is held.\n", (await CommandRun.OfAsync(line)).Output);
        using var connection = new EtcdConnection(new EtcdClientOptions
        {
            Endpoints = { $"{cluster.Addresses[0]}" },
            Root = "/held",
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        await using var session = new EtcdSharedSession(connection);
        await using var held = await new EtcdLockProvider(connection, session).CreateLock("a/b").AcquireAsync();
        await cluster.PutAsync("/held/locks/a%2Fb/0-1", """{"host":"next","process":7}""");
        await cluster.PutAsync("/held/locks/a%2Fb/0-2", """{"host":"next","process":7}""");
        await cluster.PutAsync("/held/locks/a%2Fb/0", string.Empty);

        var run = await CommandRun.OfAsync(line);

        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        Assert.Matches(
            $@"│ a/b +│ \S+ process {Environment.ProcessId} +│ {held.GetFencingToken()} +│ "
            + @"next process 7 \(2 times\), lease 0 +│",
            run.Output);
    }
}
