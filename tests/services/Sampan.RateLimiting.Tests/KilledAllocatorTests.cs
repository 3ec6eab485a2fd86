using System.Diagnostics;
using System.Globalization;
using Sampan.Limits.Shares;
using Sampan.TestClusters;

namespace Sampan.RateLimiting.Tests;

/// <summary>Purpose: real processes keep the quota when the one that divides it is killed.</summary>
[Trait("Level", "Slow")]
public sealed class KilledAllocatorTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_others_continue_within_the_quota(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        var processes = Enumerable.Range(0, 3)
            .Select(_ => new LimitedProcess(cluster.Addresses[0], "killed")).ToList();
        try
        {
            await LimitedProcess.WhileRunningAsync(processes, UntilDividedAsync(connection, instances: 3));
            var locks = await connection.ReadAsync(EtcdRange.Prefix("/sampan/locks/quota:killed/"), default);
            var holder = locks.All.Values.MinBy(key => key.CreateRevision)?.Text ?? string.Empty;
            var allocator = processes.Single(process => holder.Contains(
                string.Create(CultureInfo.InvariantCulture, $"\"process\":{process.Id}}}"), StringComparison.Ordinal));
            allocator.Kill();

            // The last table of the killed process has three instances.
            var others = processes.Where(process => process != allocator).ToList();
            await LimitedProcess.WhileRunningAsync(others, UntilDividedAsync(connection, instances: 2));
            await LimitedProcess.WhileRunningAsync(
                others, Task.WhenAll(others.Select(process => process.HasGivenMany)));
        }
        finally
        {
            await Task.WhenAll(processes.Select(process => process.DisposeAsync().AsTask()));
        }

        var given = (await Task.WhenAll(processes.Select(process => process.Given))).SelectMany(times => times)
            .OrderBy(permit => permit.Before).ToList();
        foreach (var (first, _) in given)
        {
            var count = given.Count(
                permit => permit.Before >= first && permit.After < first + Stopwatch.Frequency);
            Assert.True(count <= LimitedProcessProgram.PerSecond, $"{count} permits in the second after {first}");
        }
    }

    private static async Task UntilDividedAsync(EtcdConnection connection, int instances)
    {
        const string Key = "/sampan/quotas/killed/shares";
        await using var cache = new KeyRangeCache(connection, EtcdRange.Key(Key));
        ShareTable? table;
        do
        {
            table = ShareTable.Read((await cache.ReadNextAsync(default)).Keys.Find(Key));
        }
        while (table?.Shares.Count != instances
            || table.Shares.Values.Sum(entry => entry.Share) != LimitedProcessProgram.PerSecond);
    }
}
