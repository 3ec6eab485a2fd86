using System.Net;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests.Troubleshooting;

/// <summary>
/// Purpose: messages about members, with the page's answers, lead to a cluster in which all members serve.
/// </summary>
[Trait("Level", "Slow")]
public sealed class MemberEntriesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-members-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_node_joins_after_each_message_was_followed()
    {
        var options = TestStore.OptionsOf(3, _folder);
        var joining = options[1] with { IsNewCluster = false };
        Assert.Contains("Start the members", await ServerRuns.RefusalOfAsync(joining), StringComparison.Ordinal);
        await using var first = await ServerRuns.StartAsync(options[0] with { Members = [options[0].Self] });
        await first.Server.Published;

        // The list still names store2, which is no member.
        var refusal = await ServerRuns.RefusalOfAsync(joining);
        Assert.Contains("has no member with this URL", refusal, StringComparison.Ordinal);
        const string Command = "`sampan member ";
        var arguments = refusal[(refusal.IndexOf(Command, StringComparison.Ordinal) + Command.Length)..].Split('`')[0];
        await ServerRuns.ChangeMembersAsync(first, arguments.Split(' '));
        await ServerRuns.AssertServesAsync(joining);
    }

    [Fact]
    public async Task A_removed_member_returns_with_an_empty_directory_after_it_was_added()
    {
        await using var cluster = await StartThreeAsync();
        var (first, removed) = (cluster.Stores[0], cluster.Stores[2]);
        await ServerRuns.ChangeMembersAsync(first, "remove", "store2");
        Assert.Contains(
            "delete it. To let the node join again, run `sampan member add",
            await removed.Server.Failure,
            StringComparison.Ordinal);
        await removed.DisposeAsync();
        Directory.Delete(removed.Options.DataPath, recursive: true);

        var url = ClusterMember.Text(removed.Options.Self.PeerUrl);
        var printed = await ServerRuns.ChangeMembersAsync(first, "add", "store2", "--peer-urls", url);
        await ServerRuns.AssertServesAsync(ServerRuns.Follow(printed, removed.Options));
    }

    [Fact]
    public async Task A_member_that_lost_its_directory_is_replaced()
    {
        await using var cluster = await StartThreeAsync();
        var (first, lost) = (cluster.Stores[0], cluster.Stores[2]);
        await lost.DisposeAsync();
        Directory.Delete(lost.Options.DataPath, recursive: true);
        await using (var wiped = await ServerRuns.StartAsync(lost.Options))
        {
            TroubleshootingPage.Explains(
                "lost its data directory",
                "see [A lost data directory](#a-lost-data-directory)",
                await wiped.Lines.WhenAsync("lost its data directory"));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await wiped.Http.GetAsync("/health")).StatusCode);
        }

        Directory.Delete(lost.Options.DataPath, recursive: true);
        Assert.Contains(
            "If its data is lost, run `sampan member replace",
            await ServerRuns.RefusalOfAsync(lost.Options with { IsNewCluster = false }),
            StringComparison.Ordinal);
        await ReplaceAsync(first, lost.Options);
    }

    [Fact]
    public async Task A_first_member_whose_disk_was_not_mounted_returns_with_its_disk()
    {
        var options = TestStore.OptionsOf(2, _folder);
        var alone = options[0] with { Members = [options[0].Self] };
        var first = await ServerRuns.StartAsync(alone);
        await first.Server.Published;
        var url = ClusterMember.Text(options[1].Self.PeerUrl);
        var printed = await ServerRuns.ChangeMembersAsync(first, "add", "store1", "--peer-urls", url);
        await using var second = await ServerRuns.StartAsync(ServerRuns.Follow(printed, options[1]));
        await second.PutAsync("key", "kept");
        await first.DisposeAsync();

        var empty = alone with { DataPath = Path.Combine(_folder, "empty") };
        TroubleshootingPage.Explains(
            "has known another data directory", "mount it", await ServerRuns.FailureOfAsync(empty));

        await using var again = await ServerRuns.StartAsync(alone);
        Assert.Equal("kept", await again.GetAsync("key"));
    }

    [Fact]
    public async Task A_copy_stops_and_its_original_goes_on()
    {
        await using var cluster = await StartThreeAsync();
        var original = cluster.Stores[2].Options;
        await cluster.Stores[2].DisposeAsync();
        var copy = TestStore.OptionsOf(1, Path.Combine(_folder, "copy"))[0];
        foreach (var file in Directory.GetFiles(original.DataPath, "*", SearchOption.AllDirectories))
        {
            var target = new FileInfo(Path.Combine(copy.DataPath, Path.GetRelativePath(original.DataPath, file)));
            target.Directory!.Create();
            File.Copy(file, target.FullName);
        }

        await using var again = await ServerRuns.StartAsync(original);
        await Task.WhenAll(cluster.Stores.Take(2).Select(peer => again.Lines.WhenAsync(
            $"connected to member {peer.Options.Self.Id:x}")));
        var clone = original with
        {
            DataPath = copy.DataPath,
            ClientEndpoints = copy.ClientEndpoints,
            PeerEndpoint = copy.PeerEndpoint,
        };

        TroubleshootingPage.Explains(
            "already runs and answers", "the one that has stopped", await ServerRuns.FailureOfAsync(clone));
        await again.PutAsync("healthy", "still");
    }

    [Fact]
    public async Task A_member_with_a_damaged_log_is_replaced()
    {
        await using var cluster = await StartThreeAsync();
        var (first, damaged) = (cluster.Stores[0], cluster.Stores[2]);
        Assert.Equal("kept", await damaged.GetAsync("key"));
        await damaged.DisposeAsync();
        var log = Directory.GetFiles(Path.Combine(damaged.Options.DataPath, "log"), "*.log").Single();
        var bytes = await File.ReadAllBytesAsync(log);
        bytes[bytes.AsSpan().IndexOf("kept"u8)] ^= 1;
        await File.WriteAllBytesAsync(log, bytes);
        TroubleshootingPage.Explains(
            "log damaged", "see [Disk errors](#disk-errors)", await ServerRuns.RefusalOfAsync(damaged.Options));
        await ReplaceAsync(first, damaged.Options);
    }

    private async Task<TestCluster> StartThreeAsync()
    {
        var cluster = await TestCluster.StartAsync(TestStore.OptionsOf(3, _folder));
        await cluster.Stores[0].PutAsync("key", "kept");
        await Task.WhenAll(cluster.Stores.Select(store => store.Server.Published));
        return cluster;
    }

    private static async Task ReplaceAsync(TestStore at, ServerOptions lost)
    {
        var printed = await ServerRuns.ChangeMembersAsync(at, "replace", lost.Name);
        await using var again = await ServerRuns.StartAsync(ServerRuns.Follow(printed, lost));
        Assert.Equal("kept", await again.GetAsync("key"));
        await again.PutAsync("healthy", "again");
    }
}
