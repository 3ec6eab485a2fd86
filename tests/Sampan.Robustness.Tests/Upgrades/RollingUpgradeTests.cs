using Google.Protobuf;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Robustness.Tests.Upgrades;

/// <summary>
/// Purpose: the members of a running cluster are upgraded one after the other, and back. Clients that retry notice
/// nothing, and the members have the same data at any time.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "upgrades")]
public sealed class RollingUpgradeTests
{
    private static readonly RangeRequest _all =
        new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };

    [ReleaseTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cluster_is_upgraded_and_rolled_back_while_clients_write(bool hasDefaults)
    {
        var last = Release.Last(hasDefaults);
        using var cluster = last.StartCluster();
        await cluster.ReadyAsync(0, 1, 2);
        var clients = new RetryingClients(cluster);
        using var end = new CancellationTokenSource();
        var writing = clients.RunAsync(end.Token);
        (Release Release, int[] Order)[] rounds = [(Release.Current, [0, 1, 2]), (last, [1, 2, 0])];
        foreach (var (release, order) in rounds)
        {
            foreach (var member in order)
            {
                await clients.ProgressAsync(keys: 20);
                await release.DeployAsync(cluster, member);
                await clients.ProgressAsync(keys: 20);
                await AssertSameDataAsync(cluster);
            }
        }

        await end.CancelAsync();
        await writing;
        Assert.Empty(clients.Failures);
        var all = await cluster.CallAsync<RangeRequest, RangeResponse>(0, _all);
        Assert.Equal(
            clients.Written.Order(StringComparer.Ordinal),
            all.Kvs.Select(pair => pair.Key.ToStringUtf8()).Intersect(clients.Written, StringComparer.Ordinal));
    }

    [ReleaseTheory]
    [InlineData("defaults: \"0.4\"\n")]
    [InlineData("defaults: 0.3\r\n")]
    public async Task A_settings_file_works_without_defaults_and_again_with_it_after_a_rollback(string setting)
    {
        var path = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(path, setting);
            var last = Release.Last(hasDefaults: false);
            using var cluster = last.StartCluster(_ => ["--config-file", path], members: 1);
            await PutAsync(cluster, "before");

            var member = cluster.Members[0];
            await cluster.StopAsync(0);
            Release.Current.Start(member);
            await cluster.UntilAsync("the setting is refused", () => Task.FromResult(!member.IsRunning));
            Assert.Matches("defaults.*there is no such setting", member.Said.Last(line => line.Length > 0));

            await File.WriteAllTextAsync(path, "# no settings\n");
            Release.Current.Start(member);
            await PutAsync(cluster, "upgraded");

            await File.WriteAllTextAsync(path, setting);
            await last.DeployAsync(cluster, 0);
            var keys = (await cluster.CallAsync<RangeRequest, RangeResponse>(0, _all)).Kvs;
            Assert.Subset(
                keys.Select(pair => pair.Key.ToStringUtf8()).ToHashSet(StringComparer.Ordinal),
                new HashSet<string>(["before", "upgraded"], StringComparer.Ordinal));
        }
        finally
        {
            File.Delete(path);
        }
    }

    /// <summary>The store with the smaller ID dials first, so the first and the last member differ.</summary>
    [ReleaseTheory(Release.OutdatedCommit)]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_member_that_skips_a_release_is_told_the_way_and_can_take_it(int hasty)
    {
        using var cluster = Release.Outdated.StartCluster();
        await cluster.ReadyAsync(0, 1, 2);
        await PutAsync(cluster, "before");
        await cluster.StopAsync(hasty);
        Release.Current.Start(cluster.Members[hasty]);
        foreach (var member in cluster.Members)
        {
            var refusals = member.Said.Where(line => line.Contains("Sampan 0.4 first", StringComparison.Ordinal));
            await cluster.UntilAsync($"{member.Name} logs the way", () => Task.FromResult(refusals.Any()));
            TroubleshootingPage.Explains("uses version", "upgrade all members to version 0.4 first", refusals.First());
        }

        await Release.Last(hasDefaults: false).DeployAsync(cluster, hasty, 1, 2 - hasty);
        await Release.Current.RunAsync(cluster.Members[0], "upgrade", "finish");
        await Release.Current.DeployAsync(cluster, 0, 1, 2);
        await PutAsync(cluster, "after");
        await AssertSameDataAsync(cluster);
    }

    private static async Task PutAsync(MemberCluster cluster, string key)
    {
        await cluster.ReadyAsync(0);
        await cluster.CallAsync<PutRequest, PutResponse>(0, new PutRequest { Key = ByteString.CopyFromUtf8(key) });
    }

    private static async Task AssertSameDataAsync(MemberCluster cluster)
    {
        // After a linearizable read, each member has applied this revision.
        var revision = (await cluster.StatusAsync(0)).Header.Revision;
        await cluster.ReadyAsync(0, 1, 2);
        var hashes = await Task.WhenAll(Enumerable.Range(0, 3).Select(member => cluster.HashAsync(member, revision)));
        Assert.Single(hashes.Select(hash => hash.Hash).Distinct());
    }
}
