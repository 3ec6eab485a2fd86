using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests.Troubleshooting;

/// <summary>
/// Purpose: messages after <c>sampan recover</c>, with the page's answers, lead to one cluster that serves.
/// </summary>
[Trait("Level", "Slow")]
public sealed class RecoveryEntriesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-recovery-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task An_excluded_server_returns_as_a_new_member()
    {
        var options = await ThreeThatStoppedAsync();
        await RecoverAsync(options[0]);
        await using var recovered = await ServerRuns.StartAsync(options[0]);
        await recovered.Server.Published;
        const string Section = "see [The majority is lost for good](#the-majority-is-lost-for-good)";
        TroubleshootingPage.Explains(
            "is excluded from its cluster", Section, await ServerRuns.FailureOfAsync(options[2]));

        var url = ClusterMember.Text(options[2].Self.PeerUrl);
        var printed = await ServerRuns.ChangeMembersAsync(recovered, "add", "store2", "--peer-urls", url);
        await ServerRuns.AssertServesAsync(ServerRuns.Follow(printed, options[2]));
    }

    [Fact]
    public async Task Of_two_clusters_one_is_stopped()
    {
        var options = await ThreeThatStoppedAsync();
        await RecoverAsync(options[0]);
        await RecoverAsync(options[1]);
        await using var kept = await ServerRuns.StartAsync(options[0]);
        await using (await ServerRuns.StartAsync(options[1]))
        {
            Assert.Contains(
                "Keep one of them: stop the other one",
                await kept.Lines.WhenAsync("different runs"),
                StringComparison.Ordinal);
        }

        await kept.PutAsync("healthy", "still");
    }

    private static async Task RecoverAsync(ServerOptions options)
    {
        var run = await CommandRun.OfAsync("recover", options.DataPath, "--give-up-others");
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
    }

    private async Task<ServerOptions[]> ThreeThatStoppedAsync()
    {
        var options = TestStore.OptionsOf(3, _folder);
        await using var cluster = await TestCluster.StartAsync(options);
        await cluster.Stores[1].PutAsync("key", "kept");
        foreach (var store in cluster.Stores)
        {
            Assert.Equal("kept", await store.GetAsync("key"));
        }

        return options;
    }
}
