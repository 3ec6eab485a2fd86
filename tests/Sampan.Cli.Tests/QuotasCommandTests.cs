using System.Threading.RateLimiting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests;

/// <summary>Tests that <c>sampan quotas</c> shows and resets what an application has used.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class QuotasCommandTests(SharedClusters clusters)
{
    private string _endpoint = string.Empty;

    [Fact]
    public async Task The_use_is_shown_and_reset()
    {
        _endpoint = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].Authority;
        Assert.Equal("No application has used a quota.\n", await RunAsync());
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings
        {
            Args = ["--Q:api:Permits=3", "--Q:api:Window=1h", "--Q:api:Partitions=3", "--Q:load:PerSecond=50"],
        });
        builder.Services.AddPatientEtcdClient($"http://{_endpoint}", options => options.Root = "/used")
            .AddSampanQuotas(builder.Configuration.GetSection("Q"));
        using var host = builder.Build();
        await host.StartAsync();
        var api = host.Services.GetRequiredKeyedService<PartitionedRateLimiter<string>>("api");
        foreach (var (user, permits) in new[] { ("bob", 1), ("ann", 3), ("", 2) })
        {
            await Poll.UntilAsync(async () => (await api.AcquireAsync(user, permits)).IsAcquired);
        }

        await Poll.UntilContainsAsync("50 per second", () => RunAsync());
        Assert.Matches(
            "(?s)│ api +│ 3 in 01:00:00[^│]*│ 3 by the busiest partition; without a partition: 2 +│ 2 +│"
                + ".*│ load .*instances: 1",
            await RunAsync());
        Assert.Matches(@"(?s)│ ann +│ 3 +│.*│ bob +│ 1 +│", await RunAsync("list", "API"));
        Assert.Contains("api has no partition cy", await RunAsync("reset", "api", "cy"), StringComparison.Ordinal);
        Assert.StartsWith("sampan: There is no quota ap.", await RunAsync("reset", "ap"), StringComparison.Ordinal);

        Assert.Equal("The permits of ann in api are reset.\n", await RunAsync("reset", "api", "ann"));
        await Poll.UntilAsync(async () => (await api.AcquireAsync("ann", 3)).IsAcquired);
        Assert.False((await api.AcquireAsync("bob", 3)).IsAcquired);

        // The key-value store counts the fourth partition.
        await Poll.UntilAsync(async () => (await api.AcquireAsync("cy")).IsAcquired);
        await Poll.UntilContainsAsync("3 and more", () => RunAsync());
        await Poll.UntilAsync(async () => (await api.AcquireAsync("dee", 2)).IsAcquired);
        Assert.Matches(@"(?s)│ ann +│ 3 +│.*│ dee +│ 2 +│.*│ bob +│ 1 +│", await RunAsync("list", "api"));
        Assert.Contains("api has no partition eve", await RunAsync("reset", "api", "eve"), StringComparison.Ordinal);
        Assert.Equal("The permits of dee in api are reset.\n", await RunAsync("reset", "api", "dee"));
        await Poll.UntilAsync(async () => (await api.AcquireAsync("dee", 3)).IsAcquired);

        await RunAsync("reset", "api");
        await Poll.UntilAsync(async () => (await api.AcquireAsync("dee", 3)).IsAcquired);
        await Poll.UntilAsync(async () => (await api.AcquireAsync("bob", 3)).IsAcquired);
        await Poll.UntilAsync(async () => (await api.AcquireAsync(string.Empty, 3)).IsAcquired);
        await host.StopAsync();
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        var run = await CommandRun.OfAsync(["quotas", .. arguments, "--root", "/used", "--endpoints", _endpoint]);
        Assert.Equal(run.Error.Length == 0 ? 0 : 1, run.Code);
        return run.Output + run.Error;
    }
}
