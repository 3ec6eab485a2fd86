using Grpc.Core;
using Sampan.Cli.Tests.Troubleshooting;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: <c>sampan member replace</c> removes no member that it cannot add again.</summary>
[Trait("Level", "Slow")]
public sealed class MemberReplaceTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-replace-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Nothing_changes_while_an_added_member_has_not_started()
    {
        await using var cluster = await StartAsync(3);
        await ServerRuns.ChangeMembersAsync(cluster.Stores[0], "add", "d", "--peer-urls", "http://127.0.0.1:1");
        await AssertRefusedAsync(cluster, "has not started");
    }

    [Fact]
    public async Task Nothing_changes_if_the_new_URL_is_unusable()
    {
        await using var cluster = await StartAsync(3);
        var used = cluster.Stores[1].Options.Self.PeerUrl.ToString();
        await AssertRefusedAsync(cluster, "is a peer URL of store1", "--peer-urls", used);
        await AssertRefusedAsync(cluster, "has no port", "--peer-urls", "http://127.0.0.1");
    }

    [Fact]
    public async Task A_member_that_is_the_only_endpoint_is_replaced_through_another_one()
    {
        await using var cluster = await StartAsync(3);
        var status = await cluster.Stores[0].CallAsync<StatusRequest, StatusResponse>(new StatusRequest());
        var leader = cluster.Stores.Single(store => store.Options.Self.Id == status.Leader);
        await leader.PutAsync("key", "value");
        await ServerRuns.ChangeMembersAsync(leader, "safe-to-stop", leader.Options.Name, "--wait");

        var printed = await ServerRuns.ChangeMembersAsync(leader, "replace", leader.Options.Name);

        Assert.Contains("was added", printed, StringComparison.Ordinal);

        // Until it has stopped, the replaced member must not answer with an empty list.
        await leader.Server.Failure;
        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => leader.CallAsync<MemberListRequest, MemberListResponse>(new MemberListRequest()));
        Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
    }

    [Fact]
    public async Task Nothing_changes_while_another_voter_is_down()
    {
        await using var cluster = await StartAsync(5);

        // A follower stops, so that no election follows.
        var status = await cluster.Stores[3].CallAsync<StatusRequest, StatusResponse>(new StatusRequest());
        await cluster.Stores[status.Leader == status.Header.MemberId ? 4 : 3].DisposeAsync();
        await AssertRefusedAsync(cluster, "does not answer");
    }

    private static async Task AssertRefusedAsync(TestCluster cluster, string reason, params string[] arguments)
    {
        var first = cluster.Stores[0];
        var run = await CommandRun.OfAsync(
            ["member", "replace", "store2", .. arguments, "--endpoints", first.Options.ClientEndpoints[0].ToString()]);
        Assert.Equal((1, string.Empty), (run.Code, run.Output));
        Assert.Contains(reason, run.Error, StringComparison.Ordinal);
        Assert.Contains("store2", await ServerRuns.ChangeMembersAsync(first, "list"), StringComparison.Ordinal);
    }

    private async Task<TestCluster> StartAsync(int members)
    {
        var cluster = await TestCluster.StartAsync(TestStore.OptionsOf(members, _folder));
        await Task.WhenAll(cluster.Stores.Select(store => store.Server.Published));

        // After this write, the first member has applied the names of all members.
        await cluster.Stores[0].PutAsync("key", "value");
        return cluster;
    }
}
