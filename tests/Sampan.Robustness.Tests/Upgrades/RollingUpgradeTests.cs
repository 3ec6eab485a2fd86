using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Cli;
using Sampan.Protocol.Etcd;
using Sampan.Robustness.Tests.Queues;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Robustness.Tests.Upgrades;

/// <summary>
/// Purpose: the members of a running cluster are upgraded one after the other, and back. Clients that retry notice
/// nothing, and the members have the same data at any time.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "upgrades")]
public sealed class RollingUpgradeTests
{
    private static readonly LeaseGrantRequest _lease = new() { TTL = 600 };
    private static readonly string _first = EarlierReleaseFactAttribute.ProgramOf(EarlierReleaseFactAttribute.First);

    [EarlierReleaseFact(EarlierReleaseFactAttribute.First)]
    public async Task A_cluster_is_upgraded_and_downgraded_while_clients_write()
    {
        using var cluster = new MemberCluster(_first);
        await cluster.ReadyAsync(0, 1, 2);
        var clients = new RetryingClients(cluster);
        using var end = new CancellationTokenSource();
        var writing = clients.RunAsync(end.Token);
        (string Program, int[] Order)[] rounds =
        [
            (TestedProgram.Path, [0, 1, 2]), (_first, [1, 2, 0]),
        ];
        foreach (var (program, order) in rounds)
        {
            foreach (var member in order)
            {
                await clients.ProgressAsync(keys: 20);
                await RestartAsync(cluster, member, program);
                await clients.ProgressAsync(keys: 20);
                await AssertSameDataAsync(cluster);
            }
        }

        await end.CancelAsync();
        await writing;
        Assert.Empty(clients.Failures);
        var all = await cluster.CallAsync<RangeRequest, RangeResponse>(
            0, new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) });
        Assert.Equal(
            clients.Written.Order(StringComparer.Ordinal),
            all.Kvs.Select(pair => pair.Key.ToStringUtf8()).Intersect(clients.Written, StringComparer.Ordinal));
    }

    /// <summary>It would skip the commands that it does not know, and have other data from then on.</summary>
    [EarlierReleaseFact(EarlierReleaseFactAttribute.First)]
    public async Task A_member_of_an_earlier_release_never_meets_a_lease()
    {
        using var cluster = new MemberCluster(_first);
        await cluster.ReadyAsync(0, 1, 2);
        await RestartAsync(cluster, 0, TestedProgram.Path);
        await RestartAsync(cluster, 1, TestedProgram.Path);
        var refused = await Assert.ThrowsAsync<RpcException>(
            () => cluster.CallAsync<LeaseGrantRequest, LeaseGrantResponse>(0, _lease));
        Assert.Equal(StatusCode.FailedPrecondition, refused.StatusCode);
        TroubleshootingPage.Explains("runs an earlier release", "upgrade", GrpcClient.ReasonOf(refused));

        await RestartAsync(cluster, 2, TestedProgram.Path);
        await cluster.UntilAsync("a lease is granted", async () =>
            (await cluster.CallAsync<LeaseGrantRequest, LeaseGrantResponse>(0, _lease)).ID != 0);
        await cluster.ReadyAsync(0, 1, 2);

        var member = cluster.Members[2];
        await cluster.StopAsync(2);
        member.Program = [_first, "server"];
        member.Start();
        await cluster.UntilAsync("the earlier release refuses the data", () => Task.FromResult(!member.IsRunning));
        Assert.Equal(1, member.ExitCode);

        member.Program = [TestedProgram.Path, "server"];
        member.Start();
        await cluster.ReadyAsync(0, 1, 2);
        await AssertSameDataAsync(cluster);
    }

    [EarlierReleaseFact(EarlierReleaseFactAttribute.First)]
    public async Task The_queue_is_refused_until_all_members_are_upgraded()
    {
        using var cluster = new MemberCluster(_first);
        await cluster.ReadyAsync(0, 1, 2);
        var first = cluster.Members[0];
        await RestartAsync(cluster, 0, TestedProgram.Path, hasQueue: true);
        await RestartAsync(cluster, 1, TestedProgram.Path, hasQueue: true);
        await AssertQueueIsRefusedAsync(cluster);

        // Neither the setting nor the refused client prevents the return.
        await RestartAsync(cluster, 2, TestedProgram.Path, hasQueue: true);
        await RestartAsync(cluster, 0, _first);
        await AssertSameDataAsync(cluster);

        // Producers that retry get their acknowledgments when the last member is upgraded.
        await using (var clients = new QueueClients(cluster, seed: 1))
        {
            var refusals = cluster.Members[1..].SelectMany(member => member.Said)
                .Where(line => line.Contains("the message queue cannot start", StringComparison.Ordinal));
            clients.Send();
            await cluster.UntilAsync("a member logs the refusal", () => Task.FromResult(refusals.Any()));
            Assert.Equal(0, clients.History.Acknowledged);
            await RestartAsync(cluster, 0, TestedProgram.Path, hasQueue: true);
            await clients.MoreAsync(100);
            await clients.CheckAsync();
        }

        await QueueFiles.AreCopiedAsync(cluster);
        await cluster.StopAsync(0);
        (first.Program, first.MoreFlags) = ([_first, "server"], []);
        first.Start();
        await cluster.UntilAsync("the earlier release refuses the data", () => Task.FromResult(!first.IsRunning));
        Assert.Equal(1, first.ExitCode);
    }

    private static async Task AssertQueueIsRefusedAsync(MemberCluster cluster)
    {
        using var admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = cluster.Members[0].KafkaAddress })
            .SetLogHandler((_, _) => { })
            .Build();
        var refusal = string.Empty;
        await cluster.UntilAsync("an answer that is no timeout", async () =>
        {
            var failure = await Assert.ThrowsAnyAsync<KafkaException>(
                () => admin.CreateTopicsAsync([new TopicSpecification { Name = "orders", NumPartitions = 1 }]));
            refusal = failure.Message;
            return (failure as CreateTopicsException)?.Results[0].Error.Code == ErrorCode.PolicyViolation;
        });
        TroubleshootingPage.Explains("runs an earlier release", "upgrade", refusal);
    }

    private static async Task RestartAsync(MemberCluster cluster, int member, string program, bool hasQueue = false)
    {
        await cluster.StopAsync(member);
        cluster.Members[member].MoreFlags = hasQueue ? QueueClients.FlagsOf(cluster.Members[member]) : [];
        cluster.Members[member].Program = [program, "server"];
        cluster.Members[member].Start();
        await cluster.ReadyAsync(0, 1, 2);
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
