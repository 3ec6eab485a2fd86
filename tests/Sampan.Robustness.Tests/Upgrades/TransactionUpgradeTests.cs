using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Robustness.Tests.Transactions;
using Sampan.TestClusters;
using Xunit.Abstractions;

namespace Sampan.Robustness.Tests.Upgrades;

/// <summary>
/// Purpose: replicas of two releases decide the conflicts of transfers in the same way, so money stays exact through an
/// upgrade and its rollback.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "upgrades")]
public sealed class TransactionUpgradeTests(ITestOutputHelper output)
{
    /// <summary>The first conflict happens in the mixed cluster, because it switches a region to shared keys.</summary>
    [ReleaseTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Transfers_continue_through_an_upgrade_and_its_rollback(bool hasDefaults)
    {
        var last = Release.Last(hasDefaults);
        using var cluster = last.StartCluster(_ => ["--corrupt-check-time", "10s"]);
        await cluster.ReadyAsync(0, 1, 2);
        await Release.Current.DeployAsync(cluster, 0);
        using var client = TwoRegions.Connect(TransactionLoad.AddressesOf(cluster));
        await Bank.OpenAsync(client.KeyValues());
        var seeds = new Prng((ulong)RunSettings.Read("SAMPAN_SEED", 1));
        await using var load = new TransactionLoad(cluster, seeds, Bank.UseAsync);

        (Release Release, int Member)[] steps =
            [(Release.Current, 1), (Release.Current, 2), (last, 0), (last, 1), (last, 2), (Release.Current, 1)];
        foreach (var (release, member) in steps)
        {
            await load.ProgressAsync(calls: 300);
            await release.DeployAsync(cluster, member);
        }

        await load.ProgressAsync(calls: 600);
        await load.StopAsync();
        await Bank.AuditAsync(client.KeyValues());
        await cluster.UntilAsync("all replicas are equal", async () =>
        {
            var copies = await Task.WhenAll(cluster.Members.Select(ReadReplicasAsync));
            return copies.Distinct(StringComparer.Ordinal).Count() == 1;
        });
        Assert.DoesNotMatch(@"\bdiffers?\b", (await cluster.RunAsync("status")).Said);
        output.WriteLine($"{load}");
    }

    private static async Task<string> ReadReplicasAsync(MemberProcess member)
    {
        using var client = new SampanClient(
            new SampanClientOptions { Addresses = [$"{member.Endpoint}"], LearnsMembers = false });
        var rows = await client.KeyValues().ScanAsync("k", ReadConsistency.Local)
            .Select(found => $"{found.Key} {found.Value} {found.Revision}").ToListAsync();
        return string.Join('\n', rows);
    }
}
