using System.Net;
using Grpc.Core;
using Sampan.Protocol.Etcd;
using Sampan.Server.Tests.Fixture;
using Sampan.Server.Tests.Queue;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Health;

/// <summary>Purpose: an impatient administrator cannot take the majority from any group.</summary>
[Trait("Level", "Slow")]
public sealed class RemovalTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-removal-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_running_member_cannot_leave_until_the_replacement_of_a_lost_one_has_its_regions()
    {
        // The etcd keys, the placement group, the catalog, one region of keys and 12 regions of the queue.
        const int Groups = 16;
        var options = QueueMembers.OptionsOf(3, _folder);
        await using var cluster = await TestCluster.StartAsync(options);
        var (first, second) = (cluster.Stores[0], cluster.Stores[1]);
        await Task.WhenAll(cluster.Stores.Select(store => store.Server.Published));
        await HealthCalls.UseAllPartsAsync(first);
        await QueueMembers.UntilAsync(() => cluster.Stores.All(store => CountReplicas(store) == Groups));
        await HealthCalls.UntilAsync(first, "/safe-to-stop?member=store2", "store2 is safe to stop");
        await cluster.Stores[2].Server.StopAsync();
        await first.PutAsync("has", "a leader");
        await HostedStores.RemoveAsync(first, options[2]);
        var empty = options[2] with { DataPath = Path.Combine(_folder, "new") };
        await using var third = await HostedStores.JoinAsync(
            first, empty, counter: null, isLearner: true, other: second);
        await third.Server.Published;

        // The rules of etcd allow this removal.
        var refusal = await Assert.ThrowsAsync<RpcException>(() => HostedStores.RemoveAsync(first, options[1]));
        Assert.Matches("unhealthy cluster: without store1, .*region 1, region q", refusal.Message);

        await HealthCalls.UntilAsync(third, "/readyz/learner_caught_up?verbose", "[+]learner_caught_up ok");
        await first.CallAsync<MemberPromoteRequest, MemberPromoteResponse>(new() { ID = third.Options.Self.Id });
        await HealthCalls.UntilAsync(third, "/readyz?include=caught_up&verbose", "[+]caught_up ok");
        Assert.Equal(Groups, CountReplicas(third));
        await HealthCalls.UntilAsync(second, "/safe-to-stop", "store1 is safe to stop");
        Assert.DoesNotContain(third.Lines.All, line => line.Contains("connected to itself", StringComparison.Ordinal));
        await HostedStores.RemoveAsync(first, options[1]);

        static int CountReplicas(TestStore member) => member.Server.Host.Groups!.List().Select(group => group.Status)
            .Count(status => status.Configuration.IsVoter(status.Replica));
    }

    [Theory]
    [InlineData("/safe-to-stop?member=x", "member is 'x'; it must be the name or the ID of one member: store0.\n")]
    [InlineData("/readyz?include=caughtup", "include is 'caughtup'; it must be caught_up\n")]
    public async Task A_typing_error_does_not_count_as_safe(string path, string error)
    {
        await using var member = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await member.Server.Published;
        Assert.Equal((HttpStatusCode.BadRequest, error), await HealthCalls.GetAsync(member, path));
    }
}
