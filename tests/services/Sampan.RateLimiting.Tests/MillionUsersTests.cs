using Microsoft.Extensions.Diagnostics.HealthChecks;
using Sampan.TestClusters;
using Xunit.Abstractions;
using static Sampan.RateLimiting.Tests.CountedQuotaTests;

namespace Sampan.RateLimiting.Tests;

/// <summary>Tests a quota with the default settings and a million users in one window.</summary>
[Trait("Level", "Nightly"), Trait("Part", "cluster")]
public sealed class MillionUsersTests(ITestOutputHelper output)
{
    private const int Users = 1_000_000, Callers = 200, SampleStep = 1000;

    [Fact]
    public async Task Each_user_gets_exactly_the_limit_and_the_etcd_keys_do_not_grow()
    {
        await using var cluster = await Cluster.StartAsync(ServerKind.Sampan);
        await using var program = await LimitedProgram.StartAsync(
            $"{cluster.Addresses[0]}", ["api:Permits=1", "api:Window=1d"]);
        var begin = TimeProvider.System.GetTimestamp();

        var given = await TakeAllAsync(0, Users / 10);
        var keys = await CountAsync(program, "api/");
        given += await TakeAllAsync(Users / 10, Users);

        output.WriteLine(
            $"{given} of {Users} users got a permit in {TimeProvider.System.GetElapsedTime(begin)}, "
            + $"with {keys} etcd keys and {GC.GetTotalMemory(forceFullCollection: true) >> 20} MiB of managed memory");
        Assert.Equal(Users, given);
        Assert.Equal(keys, await CountAsync(program, "api/"));
        for (var user = 0; user < Users; user += SampleStep)
        {
            Assert.False(await TakeAsync(program, "api", $"{user}"));
        }

        Assert.Equal(HealthStatus.Healthy, await program.CheckHealthAsync());

        async Task<int> TakeAllAsync(int first, int end) =>
            (await Task.WhenAll(Enumerable.Range(first, Callers).Select(one => TakeSomeAsync(one, end)))).Sum();

        async Task<int> TakeSomeAsync(int first, int end)
        {
            var count = 0;
            for (var user = first; user < end; user += Callers)
            {
                count += (await program.Partitions("api").AcquireAsync($"{user}")).IsAcquired ? 1 : 0;
            }

            return count;
        }
    }
}
